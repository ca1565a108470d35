import { create } from "@bufbuild/protobuf";
import { expect, it, jest } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { nodeTime } from "../base/timers.ts";
import { Dispatcher } from "./dispatcher.ts";
import { Events, type EventHost } from "./events.ts";

it("the timers of a class store nothing while the class is held", () => {
  const dispatch = jest.spyOn(Dispatcher.prototype, "poll").mockReturnValue();
  const commands: OutboxCommand[] = [];
  const outbox = {
    isDeliverer: true,
    reader: { number: 0, scan: () => [] },
    run: (command: OutboxCommand) => commands.push(command),
    watch: () => undefined,
  };
  const timers = [{ name: "tick", intervalSeconds: 60, target: { function: "f" } }];
  const spec = create(CollectionSpecSchema, {
    collection: "shop.Cart",
    resolvedClassJson: JSON.stringify({ timers }),
  });
  let isHeld = true;
  const events = new Events({
    collections: () => [{ spec, name: "shop.Cart", shards: [{ partition: 0, events: outbox }] }],
    defaults: { enabled: true },
    time: nodeTime,
    log: silentLogger,
    observerOf: () => ({}),
    isHeld: () => isHeld,
  } as unknown as EventHost);
  events.poll();
  const whileHeld = [...commands];
  isHeld = false;
  events.poll();
  events.close();
  dispatch.mockRestore();
  expect([whileHeld, commands]).toMatchObject([[], [{ kind: "timer", name: "tick" }]]);
});
