import { method, OaaSError, OaaSObject, Table } from "oaas";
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

  /** The newest messages. It does not read the caller, so all watchers share each run. */
  @method({ readonly: true })
  recent() {
    return this.messages.list({ reverse: true, limit: PAGE_MESSAGES });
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
