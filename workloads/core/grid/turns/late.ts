/**
 * How the message begins with which a call leaves the queue of this object at its deadline. The
 * rest names only a function of the class, so gateways show it to every caller.
 */
export function lateMessagePrefix(object: string): string {
  return `the call has waited for "${object}" until its deadline: `;
}
