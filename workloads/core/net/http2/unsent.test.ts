import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { UnsentQueue } from "./unsent.ts";

it("returns its items in order, in pieces of any size", async () => {
  const steps = fc.array(fc.oneof(fc.record({ add: fc.nat(9) }), fc.record({ take: fc.nat(9) })), {
    maxLength: 600,
    size: "max",
  });
  await fc.assert(
    fc.property(steps, (all) => {
      const queue = new UnsentQueue();
      const left: number[][] = [];
      let next = 0;
      for (const step of all) {
        if ("add" in step) {
          const item = Array.from({ length: step.add }, () => (next = (next + 1) % 256));
          left.push(item);
          queue.add({ kind: "data", bytes: Uint8Array.from(item), isEnd: false });
        } else {
          const [first] = left;
          if (first === undefined) continue;
          const bytes = Math.min(step.take, first.length);
          queue.consume(bytes);
          if (bytes < first.length) left[0] = first.slice(bytes);
          else left.shift();
        }
        expect([...(queue.first?.bytes ?? [])]).toEqual(left[0] ?? []);
        expect([queue.isEmpty, queue.bytes]).toEqual([left.length === 0, left.flat().length]);
      }
    }),
    { numRuns: 50 },
  );
});
