// Reads the metadata of a class from its decorators and fields.
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";

import { callableMethods, descriptorOf, membersOf, serviceOf } from "./decorators.ts";
import { migrationsOf } from "../state/migrations.ts";
import { tablesOf } from "./table.ts";

/** The fields and the decorated members of a class. */
export interface ClassMetadata {
  readonly name: string;
  readonly stateFields: readonly string[];
  /** The fields that are a `Table`. */
  readonly tables: readonly string[];
  /** The length of `static migrations`. */
  readonly migrations: number;
  readonly functions: readonly CodeMethod[];
  readonly getters: readonly AccessorMetadata[];
  readonly setters: readonly AccessorMetadata[];
}

/** An accessor and the field that it is for. */
export interface AccessorMetadata {
  readonly name: string;
  readonly field: string;
}

/** The result of {@link extractPackageMetadata}. */
export interface PackageMetadata {
  /** The package that `@service` names, or else the name of the class. */
  readonly name: string;
  /**
   * One item, which describes the class: its `name`, the names of its `stateFields` and `tables`,
   * the number of its `migrations`, its `functions` with their options, and its `getters` and
   * `setters`.
   */
  readonly classes: readonly ClassMetadata[];
}

/**
 * Describes the fields and decorated members of a class. It constructs one object to find the
 * fields, so it throws if the constructor does. It also throws if the tables or migrations of the
 * class are invalid.
 */
export function extractPackageMetadata(target: new () => object): PackageMetadata {
  const { name, package: packageName = name } = serviceOf(target);
  const members = [...membersOf(target)];
  const object = new target();
  const accessors = (kind: "getter" | "setter"): readonly AccessorMetadata[] =>
    members.flatMap(([member, mark]) =>
      mark.kind === kind ? [{ name: member, field: mark.field ?? member }] : [],
    );
  return {
    name: packageName,
    classes: [
      {
        name,
        stateFields: Object.keys(object),
        tables: [...tablesOf(object).keys()],
        migrations: migrationsOf(target).length,
        functions: [...callableMethods(target)].map((method) => descriptorOf(...method)),
        getters: accessors("getter"),
        setters: accessors("setter"),
      },
    ],
  };
}
