// Validates the settings that a class with File keys needs, for every kind that carries a class.
import type { ClassBody } from "#api/oaas/v1alpha1/index.ts";
import { FILE_BYTES_MAX, fileBytesMaxOf } from "#api/workload/oaas/classes/files.ts";

import { invalid, type Problem } from "../problems.ts";

const PORT_MAX = 65_535;

/** The problems with the File keys of a resolved class. `at` returns the path of a field. */
export function fileProblems(
  cls: ClassBody | undefined,
  at: (field: string, below: string) => string,
): readonly Problem[] {
  const index = cls?.keys?.findIndex(({ type }) => type === "File") ?? -1;
  if (cls === undefined || index < 0) return [];
  if (cls.files === undefined) {
    const message = "type File needs a bucket: set files.bucket and files.secretRef in the class";
    return [invalid(at(`keys[${index}]`, ".type"), message)];
  }
  if (Number(/:(\d+)$/.exec(cls.files.endpoint ?? "")?.[1] ?? 0) > PORT_MAX) {
    return [invalid(at("files", ".endpoint"), `the port must be at most ${PORT_MAX}`)];
  }
  const bytes = fileBytesMaxOf(cls.files);
  if (bytes >= 1 && bytes <= FILE_BYTES_MAX) return [];
  return [invalid(at("files", ".maxSize"), "must be from 1 to 5Gi, the limit of one PUT in S3")];
}
