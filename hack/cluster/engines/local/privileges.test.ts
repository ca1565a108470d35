import { expect, it } from "@jest/globals";

import { missingPrivilege, type HostFacts } from "./privileges.ts";

function host(changed: Readonly<Record<string, string | undefined>> = {}): HostFacts {
  const files: Readonly<Record<string, string | undefined>> = {
    "/proc/self/status": "CapPrm:\t0\nCapEff:\t000001ffffffffff\n",
    "/proc/self/uid_map": "         0          0 4294967295\n",
    "/proc/mounts": "cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\n",
    "/dev/loop-control": "",
    ...changed,
  };
  return {
    platform: "linux",
    uid: 0,
    read: (path) => files[path] ?? "",
    exists: (path) => files[path] !== undefined,
  };
}

it.each<[string | undefined, HostFacts]>([
  [undefined, host()],
  [undefined, host({ "/proc/self/uid_map": undefined })],
  ["this is not Linux", { ...host(), platform: "darwin" }],
  ["you are not root", { ...host(), uid: 1000 }],
  [
    "root lacks CAP_SYS_ADMIN and CAP_NET_ADMIN",
    host({ "/proc/self/status": "CapEff:\ta80425fb" }),
  ],
  ["root lacks CAP_NET_ADMIN", host({ "/proc/self/status": "CapEff:\ta82425fb" })],
  ["you are root only in a user namespace", host({ "/proc/self/uid_map": "0 1000 1\n" })],
  [
    "no cgroup hierarchy is writable",
    host({ "/proc/mounts": "cgroup /sys/fs/cgroup cgroup2 ro 0 0" }),
  ],
  ["there are no loop devices", host({ "/dev/loop-control": undefined })],
])("the missing privilege is: %s", (want, facts) => {
  expect(missingPrivilege(facts)).toBe(want);
});
