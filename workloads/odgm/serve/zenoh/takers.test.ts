import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { takersOf } from "./takers.ts";

const spec = create(CollectionSpecSchema, {
  sites: [
    { number: 0, cluster: "a", zenohRouters: ["one:7447"] },
    { number: 1, cluster: "a", zenohRouters: ["two:7447"] },
    { number: 2, cluster: "a", zenohRouters: ["two:7447", "one:7447"] },
    { number: 3, cluster: "a", zenohRouters: ["three:7447"] },
    { number: 4, cluster: "b", zenohRouters: ["one:7447"] },
  ],
  members: [0, 256, 512, 768, 769, 1024].map((ordinal) => ({ id: BigInt(ordinal + 1), ordinal })),
  partitions: [{ partition: 0, members: [1025n, 257n, 1n] }],
});

it.each([
  ["sites that share routers are one network", [0, 256, 512], [256, 0]],
  ["the same name in another cluster is another router", [1024], [1024]],
  ["without a replica every member of the network serves", [768, 769], [768, 769]],
])("%s", (_name, ordinals, want) => {
  const takers = ordinals.map((one) =>
    takersOf(spec, one)
      .get(0)
      ?.map(({ ordinal }) => ordinal),
  );
  expect(takers).toEqual(ordinals.map(() => want));
});
