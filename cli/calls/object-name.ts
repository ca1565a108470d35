// How classes and objects are named on the command line: Class/ID within a project,
// package.Class/ID everywhere.
import { command } from "../command.ts";
import { Problem } from "../problem.ts";

/** A class, or one object of it. */
export interface ObjectName {
  /** Wire id "package.Class". */
  readonly cls: string;
  /** The partition; set only for classes whose callers choose it. */
  readonly partition?: string;
  /** The object's id; undefined if the name refers to the class itself. */
  readonly id?: string;
}

/** CLASS, CLASS/ID or CLASS/PARTITION/ID. The id may contain slashes. */
const NAME = /^([A-Za-z0-9_.-]+)(?:\/(?:(\d*)\/)?(.*))?$/s;

/**
 * Reads a name; `packageName` is that of the project, if there is one. An id that begins with
 * digits and a slash is written after an empty partition: Cart//2026/anna. Throws Problem.
 */
export function parseObjectName(text: string, packageName: string | undefined): ObjectName {
  const [, cls, partition = "", id] = NAME.exec(text) ?? [];
  if (cls === undefined || id === "") {
    throw new Problem(`"${text}" names no object`, "write CLASS/ID, as in shop.Cart/anna");
  }
  if (!cls.includes(".") && packageName === undefined) {
    throw new Problem(
      `the package of class "${cls}" is not known here`,
      `write PACKAGE.${cls}, or change to the folder of the project`,
    );
  }
  // A URL parser would remove it from the path, and the request would go to another address.
  if (id === "." || id === "..") throw new Problem(`"${id}" cannot be an id`, "choose another id");
  return {
    cls: cls.includes(".") ? cls : `${packageName}.${cls}`,
    ...(partition === "" ? {} : { partition }),
    ...(id === undefined ? {} : { id }),
  };
}

/** Returns the name if it has an object id, and throws Problem otherwise. */
export function requireObject(name: ObjectName): Required<Pick<ObjectName, "id">> & ObjectName {
  const { id } = name;
  if (id !== undefined) return { ...name, id };
  const advice = `add one: ${command(`object get ${name.cls}/ID`)}`;
  throw new Problem(`"${name.cls}" names a class, not an object`, advice);
}
