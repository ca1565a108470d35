// Progress of a running call, for its listeners.
import { runningBinding } from "./binding.ts";

/**
 * Sends a value to the clients that follow the running call with `stream`. It does not wait, and
 * stores nothing: a chunk is provisional until the call has returned. If the step or the method
 * that has emitted it runs again, the chunk is withdrawn. A step that is replayed emits nothing.
 *
 * It finds its call by the code that calls it. A callback of a connection that several calls share
 * belongs to the call that opened it, so use the `emit` of the {@link StepContext} there.
 *
 * Throws in a readonly or stateless method, and for a value that cannot be stored or has more than
 * 64 KiB as JSON.
 *
 * @example
 * ```ts
 * import { emit, method, OaaSObject } from "oaas";
 *
 * declare function complete(question: string, onWord: (word: string) => void): Promise<string>;
 *
 * export default class Chat extends OaaSObject {
 *   @method({ workflow: true })
 *   async ask(question: string) {
 *     return await this.step("model", () => complete(question, emit));
 *   }
 * }
 * ```
 */
export function emit(value: unknown): void {
  runningBinding("emit").emit(value);
}
