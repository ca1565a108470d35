// This file imports nothing, because it is part of the client in web pages.

/** The limits of presence. */
export const PRESENCE_MAX = {
  /** The length of the name that the method gives a member. */
  userLength: 256,
  /** The JSON of one state or broadcast. */
  messageBytes: 4 * 1024,
  /** The messages of one member in a second. */
  messageRate: 30,
  /** The members of one object. */
  members: 1_000,
  /** The bytes that one gateway passes on for one object in a second. */
  byteRate: 256 * 1024,
  /** The memory of all states in one data pod, and also that of its unfetched changes. */
  podBytes: 64 * 1024 * 1024,
} as const;
