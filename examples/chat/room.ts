import { method, OaaSError, OaaSObject, presence, Table } from "oaas";
import { z } from "zod";

const Post = z.object({ text: z.string().trim().min(1).max(2_000) });
const Page = z.object({ before: z.string() });
const PAGE_MESSAGES = 50;

/** Users may choose their names, so only the id identifies an author. */
export interface Message {
  author: { id: string; name: string };
  text: string;
  at: Date;
}

/** A chat room. It exists from its first message on. */
export default class Room extends OaaSObject {
  messages = new Table<Message>();

  @method({ input: Post })
  post({ text }: z.infer<typeof Post>) {
    return this.messages.push({ author: this.me(), text, at: new Date() });
  }

  /** The newest messages, and then each new one. It reads no caller, so all pages share a run. */
  @method({ readonly: true })
  history() {
    return this.messages.feed({ last: PAGE_MESSAGES });
  }

  /** Shows the caller to the others in the room. Nothing of this is stored. */
  @method({ readonly: true })
  enter() {
    return presence<{ typing: boolean }>({ user: this.me().name.slice(0, 100) });
  }

  /** The messages before a key; the newest comes first. */
  @method({ input: Page, readonly: true })
  earlier({ before }: z.infer<typeof Page>) {
    return this.messages.list({ end: before, reverse: true, limit: PAGE_MESSAGES });
  }

  /** The caller, as the verified token describes them. */
  @method({ readonly: true })
  me(): Message["author"] {
    if (this.caller === undefined) throw new OaaSError("sign in first");
    const { id, subject, claims } = this.caller;
    return { id, name: typeof claims.name === "string" ? claims.name : subject };
  }
}
