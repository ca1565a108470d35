// How classes and objects are named on the command line: Class/ID within a project,
// package.Class/ID everywhere.
import { command } from "../command.ts";
import { Problem } from "../problem.ts";

/** A class, or one object of it. */
export interface ObjectName {
  /** Wire id "package.Class". */
  readonly cls: string;
  /** Only of classes whose callers choose the partition. */
  readonly partition?: string;
  /** undefined: the class itself is meant. */
  readonly id?: string;
}

/** Reads a name; `packageName` is that of the project, if there is one. Throws Problem. */
export function parseObjectName(text: string, packageName: string | undefined): ObjectName {
  const [cls = "", ...rest] = text.split("/");
  const isPartition = rest.length === 2 && /^\d+$/.test(rest[0] ?? "");
  if (!/^[A-Za-z0-9_.-]+$/.test(cls) || rest.length > (isPartition ? 2 : 1) || rest.includes("")) {
    throw new Problem(`"${text}" names no object`, "write CLASS/ID, as in shop.Cart/anna");
  }
  if (!cls.includes(".") && packageName === undefined) {
    throw new Problem(
      `the package of class "${cls}" is not known here`,
      `write PACKAGE.${cls}, or change to the folder of the project`,
    );
  }
  const id = rest.at(-1);
  return {
    cls: cls.includes(".") ? cls : `${packageName}.${cls}`,
    ...(isPartition ? { partition: rest[0] ?? "" } : {}),
    ...(id === undefined ? {} : { id }),
  };
}

/** The name, if it has an id. Throws Problem. */
export function requireObject(name: ObjectName): Required<Pick<ObjectName, "id">> & ObjectName {
  const { id } = name;
  if (id !== undefined) return { ...name, id };
  const advice = `add one: ${command(`object get ${name.cls}/ID`)}`;
  throw new Problem(`"${name.cls}" names a class, not an object`, advice);
}
