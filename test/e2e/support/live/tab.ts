// One user's tab of the workspace, with what the browser reports of its connections.
import type { BrowserContext, Page, WebSocket } from "playwright-core";

/** What a tab shows. */
export interface Shown {
  readonly text: string;
  /** "Saved", or the provider's other status or error. */
  readonly status: string;
  /** The chat's notice that it is offline or has failed; empty while it works. */
  readonly notice: string;
  readonly messages: readonly string[];
  readonly unsent: number;
  /** The others in the chat, and those whose caret is in the document; both sorted. */
  readonly here: readonly string[];
  readonly carets: readonly string[];
}

const SHOWN = `(() => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const here = all("#here")[0]?.textContent ?? "";
  return {
    text: all("#editor")[0].value,
    status: all("#document > p")[0].textContent,
    notice: all("#connection")[0]?.textContent ?? "no chat",
    messages: all("#messages p").map((one) => one.textContent),
    unsent: all("#outbox li").length,
    here: here.replaceAll(" (typing)", "").split(", ").slice(1).sort(),
    carets: all("mark").map((one) => one.dataset.user.replace("login:", "")).sort(),
  };
})()`;

/** A tab. Use {@link Tab.open}. */
export class Tab {
  /** The user. `changeUser` sets it. */
  name: string;
  readonly page: Page;
  /** Every socket that the page has tried to open. */
  readonly sockets: WebSocket[] = [];
  /** The streams that have used a request of their own. */
  readonly fallbacks: string[] = [];
  /** Uncaught errors, and those that the chat has reported. */
  readonly errors: string[] = [];

  constructor(name: string, page: Page) {
    this.name = name;
    this.page = page;
    page.on("websocket", (socket) => this.sockets.push(socket));
    page.on("response", (response) => {
      const isStream = response.headers()["content-type"]?.includes("event-stream");
      if (isStream === true) this.fallbacks.push(response.url());
    });
    page.on("pageerror", ({ message }) => this.errors.push(message));
    page.on("console", (message) => {
      if (message.text().includes("CallError")) this.errors.push(message.text());
    });
  }

  static async open(context: BrowserContext, name: string, url: string): Promise<Tab> {
    const tab = new Tab(name, await context.newPage());
    await tab.page.goto(url);
    await tab.page.getByText("Saved", { exact: true }).waitFor();
    await tab.page.locator("#text").waitFor();
    return tab;
  }

  get openSockets(): number {
    return this.sockets.filter((socket) => !socket.isClosed()).length;
  }

  shown(): Promise<Shown> {
    return this.page.evaluate<Shown>(SHOWN);
  }

  /** Inserts a word between two words of the document, at about this fraction of its length. */
  async edit(word: string, fraction: number): Promise<void> {
    // In one task, so that no edit of another tab comes between the choice and the insertion.
    await this.page.evaluate(`(() => {
      const area = document.querySelector("#editor");
      const at = area.value.lastIndexOf(" ", area.value.length * ${fraction}) + 1;
      area.focus();
      area.setSelectionRange(at, at);
      document.execCommand("insertText", false, "${word} ");
    })()`);
  }

  /** Types at the start of the document, with one edit for each key. */
  async type(text: string): Promise<void> {
    await this.page.locator("#editor").press("Control+Home");
    await this.page.keyboard.type(text);
  }

  /** Gives the page's client another token, without a reload. */
  async changeUser(name: string, token: string): Promise<void> {
    this.name = name;
    await this.page.evaluate(`new Promise((resolve) => {
      addEventListener("hashchange", () => resolve(), { once: true });
      location.hash = "${token}";
    })`);
  }

  async say(text: string): Promise<void> {
    await this.page.evaluate('document.querySelector("#text").focus()');
    await this.page.keyboard.insertText(text);
    await this.page.keyboard.press("Enter");
  }
}
