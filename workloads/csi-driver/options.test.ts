import { expect, it } from "@jest/globals";

import { parseCommandLine } from "./options.ts";

it.each([
  { args: [], folder: "/var/lib/kubelet" },
  { args: ["--kubelet-dir=/var/lib/k0s/kubelet/"], folder: "/var/lib/k0s/kubelet" },
])("the sockets lie below $folder", ({ args, folder }) => {
  expect(parseCommandLine(args)).toMatchObject({
    socket: `${folder}/plugins/csi.rawstor.io/csi.sock`,
    keeperSocket: `${folder}/plugins/csi.rawstor.io/keeper.sock`,
  });
});

it("a socket that is named stays where it is", () => {
  expect(parseCommandLine(["--socket=/csi/a.sock", "--kubelet-dir=/k"]).socket).toBe("/csi/a.sock");
});

it.each([
  ["0.0.0.0:9090", "0.0.0.0"],
  [":9090", "::"],
  [":::9090", "::"],
  ["[::1]:9090", "::1"],
])("--health-listen=%s listens on %s", (text, host) => {
  expect(parseCommandLine([`--health-listen=${text}`]).healthListen).toEqual({ host, port: 9090 });
});
