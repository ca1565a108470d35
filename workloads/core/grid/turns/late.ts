// The message of a call that got no turn.
const WAITED = "the call has waited for ";

/**
 * How the message begins with which a call leaves the queue of this object at its deadline. The
 * rest names only a function of the class, so gateways show it to every caller.
 */
export function lateMessagePrefix(object: string): string {
  return `${WAITED}"${object}" until its deadline: `;
}

/** Whether this is such a message, for any object and any spelling of its id. */
export function isLateMessage(message: string): boolean {
  return message.startsWith(WAITED);
}
