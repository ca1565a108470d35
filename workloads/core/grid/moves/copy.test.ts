import { expect, it } from "@jest/globals";

import { SlotCopy } from "./copy.ts";
import { recordKeyOf } from "./machine.ts";

it("a copy resends any number of changed records, and tracks only those of its slots", () => {
  const count = 200_000;
  const [moving, staying] = [Uint8Array.of(1), Uint8Array.of(2)];
  const copy = new SlotCopy(
    () => 0n,
    (slot) => slot === 1,
    (_, value) => value[0],
  );
  copy.recordChanged(recordKeyOf(0, 16, "stays"), staying);
  copy.recordChanged(recordKeyOf(0, 16, "deleted"), undefined);
  for (let at = 0; at < count; at += 1) copy.recordChanged(recordKeyOf(0, 16, `${at}`), moving);
  expect(copy.changes).toBe(count);
  copy.queueChanges();
  const reader = { number: 0, get: () => ({ value: moving, index: 0 }), scan: () => [] };
  let sent = 0;
  for (let more = true; more;) {
    const step = copy.next(reader);
    sent += step.parts.flat().length;
    more = step.more;
  }
  expect(sent).toBe(count);
});
