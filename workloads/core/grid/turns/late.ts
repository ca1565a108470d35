// The start of the error message for a call that timed out while waiting for its turn.
const WAITED = "the call has waited for ";

/**
 * Returns the start of the error message for a call whose deadline passed in this object's queue.
 * The rest of the message names only a function of the class, so gateways show it to every caller.
 */
export function lateMessagePrefix(object: string): string {
  return `${WAITED}"${object}" until its deadline: `;
}

/**
 * Whether the message reports a deadline that passed in a queue, for any object and any spelling of
 * its id.
 */
export function isLateMessage(message: string): boolean {
  return message.startsWith(WAITED);
}
