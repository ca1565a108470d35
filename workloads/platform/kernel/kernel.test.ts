import { describe, expect, it } from "@jest/globals";

import { blockingCall, setPoolThreads } from "./blocking-calls.ts";
import { KernelError } from "./libc.ts";
import { checkKernel } from "./requirements.ts";

describe("blocking calls", () => {
  it.each([
    [4, 2],
    [64, 62],
    [1, 1],
    [Number.NaN, 1],
  ])("in a pool of %d are at most %d at a time, also after failures", async (threads, limit) => {
    setPoolThreads(threads);
    const seen: number[] = [];
    let running = 0;
    const call = async (): Promise<void> => {
      seen.push((running += 1));
      await Promise.resolve();
      running -= 1;
      throw new Error("failed");
    };
    await Promise.allSettled(Array.from({ length: 3 * limit }, () => blockingCall(call)));
    expect([seen.length, Math.max(...seen)]).toEqual([3 * limit, limit]);
  });
});

describe("the kernel", () => {
  const present = { name: "fsopen", use: () => undefined };
  const missing = {
    name: "LOOP_CONFIGURE",
    use: () => Promise.reject(new KernelError("KERNEL_CALL", "attach: EINVAL", "EINVAL")),
  };

  it.each(["5.8.0", "5.14.0-427.el9.x86_64", "6.1.0-59-amd64", "10.0"])(
    "%s is accepted by its version",
    async (release) => {
      await expect(checkKernel(release, [missing])).resolves.toBeUndefined();
    },
  );

  it("with an old version is accepted if it has the features", async () => {
    await expect(checkKernel("4.18.0-553.el8", [present])).resolves.toBeUndefined();
  });

  it("without a feature is refused by name", async () => {
    await expect(checkKernel("5.4.0-200-generic", [present, missing])).rejects.toThrow(
      "volumes need Linux 5.8 or newer, but this node runs 5.4.0-200-generic, which lacks " +
        "LOOP_CONFIGURE (attach: EINVAL): upgrade the node's kernel",
    );
  });
});
