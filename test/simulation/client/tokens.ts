// The page's user and its token function, and what each user may still be shown.
import type { Dice, Scene } from "./scene.ts";

/** The user without a token. */
export const ANONYMOUS = "anonymous";
/** The exception of the token function. */
export const LOGIN_DOWN = new TypeError("the login cannot be reached");
/** The client asks the function at most this often before it delivers events. */
const RECHECK_MS = 1_000;
const DEV_PREFIX = "dev.as.";

/** The form of the function that `connect` takes. */
export type TokenFunction = () => Promise<string | undefined>;

/** The caller and the expiry in an Authorization header. */
export function parseToken(header: string | undefined): { user: string; expiresAtMs: number } {
  if (header === undefined) return { user: ANONYMOUS, expiresAtMs: Infinity };
  const text = Buffer.from(
    header.split(".").at(header.includes(DEV_PREFIX) ? 2 : 1) ?? "",
    "base64url",
  );
  const { iss, sub, exp, issuer, subject, claims } = JSON.parse(text.toString()) as Partial<
    Record<"iss" | "sub" | "issuer" | "subject", string> & { exp: number; claims: { exp: number } }
  >;
  const user = `${sub ?? subject}@${iss ?? issuer}`;
  return { user, expiresAtMs: (exp ?? claims?.exp ?? 0) * 1_000 };
}

/** The login of one page. */
export class Login {
  user = "ann@x";
  /** The number of changes of the user, and of calls of `authenticate`. */
  changes = 0;
  /** Whether the function has promptly given the client a token since the last change. */
  isKnown = false;
  /** Makes the function give one token that has expired. */
  givesExpired = false;
  /** Called in the task in which the client asks; its result is called if that request throws. */
  onAsked: () => (() => void) | undefined = () => undefined;
  readonly #scene: Scene;
  readonly #dice: Dice;
  readonly #lifeMs: number;
  readonly #isJwt: boolean;
  readonly #latencyMs: number;
  /** Until when the client cannot know that each former user has left. */
  readonly #excusedUntilMs = new Map<string, number>();
  /** The function that the client has got last. Earlier ones stay with their user. */
  #session = { user: this.user };

  constructor(scene: Scene, dice: Dice, lifeMs: number) {
    this.#scene = scene;
    this.#dice = dice;
    this.#lifeMs = lifeMs;
    this.#isJwt = dice.chance(0.5);
    this.#latencyMs = dice.pick([0, 0, 300]);
  }

  /** The number of changes, or -1 while the client cannot know of the last one. */
  get era(): number {
    return this.isKnown ? this.changes : -1;
  }

  /** Whether tokens have expired within the last seven seconds. */
  get isExpiring(): boolean {
    const ageMs = this.#scene.nowMs % this.#lifeMs;
    return ageMs >= 5_000 && ageMs < 12_000;
  }

  /** Changes the user behind the client's back. */
  change(user: string): void {
    this.#excusedUntilMs.set(this.user, this.#scene.nowMs + RECHECK_MS);
    this.user = this.#session.user = user;
    this.changes += 1;
    this.isKnown = false;
  }

  /** Changes the user, and returns a new function for `connect` or `authenticate`. */
  begin(user: string): TokenFunction {
    const session = (this.#session = { user });
    this.change(user);
    this.#excusedUntilMs.clear();
    return () => this.#ask(session);
  }

  /** Reports an item that was computed for another user than the page's. */
  checkShown(where: string, item: string): void {
    const [user = ""] = item.split(":");
    if (user === this.user || this.#scene.nowMs <= (this.#excusedUntilMs.get(user) ?? -1)) return;
    this.#scene.fail("leak", `${where} gave ${item} to ${this.user}`);
  }

  async #ask(session: { readonly user: string }): Promise<string | undefined> {
    const [scene, dice, changes] = [this.#scene, this.#dice, this.changes];
    const onThrown = this.onAsked();
    const [throws, isSlow] = [scene.has("token-throws"), scene.has("token-slow")];
    let { user } = session;
    if (scene.has("token-hangs")) await new Promise(() => undefined);
    const ms = isSlow ? dice.between(1_100, 4_000) : dice.between(0, this.#latencyMs);
    if (ms > 0) await scene.kernel.sleep(ms);
    if (throws) {
      onThrown?.();
      throw LOGIN_DOWN;
    }
    if (isSlow && dice.chance(0.5)) ({ user } = session);
    this.isKnown ||= !isSlow && changes === this.changes;
    if (session === this.#session && user !== this.user) {
      scene.note(`  the token function gives a late token of ${user}`);
      this.#excusedUntilMs.set(user, scene.nowMs + RECHECK_MS);
    }
    return user === ANONYMOUS ? undefined : this.#tokenOf(user);
  }

  /** Tokens are renewed when they have five seconds left. */
  #tokenOf(user: string): string {
    const periods = Math.floor(this.#scene.nowMs / this.#lifeMs) + 1;
    const exp = this.givesExpired ? 0 : (periods * this.#lifeMs) / 1_000 + 5;
    this.givesExpired = false;
    const [subject, issuer] = user.split("@");
    const encode = (value: object): string =>
      Buffer.from(JSON.stringify(value)).toString("base64url");
    return this.#isJwt
      ? `${encode({ alg: "ES256" })}.${encode({ iss: issuer, sub: subject, exp })}.c2ln`
      : DEV_PREFIX + encode({ issuer, subject, namespace: "", claims: { exp } });
  }
}
