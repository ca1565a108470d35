// The marker with which one version of a workflow serves both its old and its new calls.
import { workflowOf } from "./waits.ts";

/**
 * Guards an edit of a workflow. Resolves to false if the call had passed this point before the
 * marker was added, and otherwise to true. It is also true for a call that has a step or wait of
 * this name, so it can be put around a step that is already deployed.
 *
 * The first answer for a name holds for the whole call. The call fails if its method is not a
 * workflow, or if the marker is inside a step.
 *
 * @example
 * ```ts
 * import { changed, method, OaaSObject, sleep } from "oaas";
 *
 * declare function mail(text: string): Promise<void>;
 *
 * export default class Trial extends OaaSObject {
 *   @method({ workflow: true })
 *   async run() {
 *     if (await changed("welcome")) await this.step("welcome", () => mail("Welcome"));
 *     await sleep("trial", { after: 14 * 86_400_000 });
 *     await this.step("goodbye", () => mail("Your trial has ended"));
 *   }
 * }
 * ```
 */
export async function changed(name: string): Promise<boolean> {
  return await workflowOf("changed").changed(name);
}
