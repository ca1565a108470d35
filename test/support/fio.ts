// Provides fio, and the load with which it finds lost, stale or torn blocks. If fio is missing, it
// is installed like the cluster's own programs.
import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";

/** The path of fio on Debian and Ubuntu. */
export const FIO = "/usr/bin/fio";

/** Installs fio if it is missing. */
export async function ensureFio(purpose: string): Promise<void> {
  const program = { program: "fio", places: [FIO], package: "fio", purpose };
  await ensureHostPrograms(hostRunner, (line) => process.stderr.write(`${line}\n`), [program]);
}

/**
 * Arguments for one pass over a block device: every block once, in random order and past the page
 * cache, then all are read and compared with what was written. Exit code 0: nothing differs.
 */
export function verifyingPass(
  device: string,
  { mib, writesPerSecond }: { readonly mib: number; readonly writesPerSecond: number },
): readonly string[] {
  return [
    ...["--name=verify", `--filename=${device}`, `--size=${String(mib)}M`, "--rw=randwrite"],
    ...["--bs=4k", "--direct=1", "--ioengine=psync", `--rate_iops=,${String(writesPerSecond)}`],
    ...["--fsync=64", "--verify=crc32c", "--verify_fatal=1", "--verify_dump=0"],
    ...["--verify_state_save=0", "--do_verify=1", "--randseed=1"],
  ];
}
