import { expect, it } from "@jest/globals";

import { durableProblems, routedFunctions } from "./functions.ts";

it("marks a function as stateless unless it has a trigger or is a standby function", () => {
  const route = { url: "http://f:80", stateless: true };
  const functions = routedFunctions({
    collection: "shop.Cart",
    routes: [
      { name: "free", ...route },
      { name: "heard", ...route },
      { name: "spare", ...route, standby: true },
    ],
    resolvedClass: {
      triggers: [
        {
          name: "t",
          source: { function: "heard", events: ["Completed"] },
          target: { function: "free" },
        },
      ],
    },
  });
  expect(functions.map(({ name, stateless }) => [name, stateless])).toEqual([
    ["free", true],
    ["heard", false],
    ["spare", false],
  ]);
});

it.each([
  [{ shardType: "Raft" }, {}, []],
  [{ shardType: "Mst" }, {}, [/Mst shards record no calls: .* shardType Basic or Raft$/]],
  [{}, { stateless: true }, [/remove stateless$/]],
  [{ resolvedClass: { functions: [{ name: "pay", immutable: true }] } }, {}, [/remove immutable$/]],
] as const)("a durable route with %j and %j has the problems %s", (spec, route, want) => {
  const routes = [{ name: "pay", url: "http://f:80", durable: true, ...route }];
  const problems = durableProblems({ collection: "shop.Cart", routes, ...spec });
  expect(problems.map(({ message }) => message)).toEqual(
    want.map((one) => expect.stringMatching(one)),
  );
});
