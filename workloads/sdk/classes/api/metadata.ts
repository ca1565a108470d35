// Reads the metadata of a class from its decorators and fields.
import type { HttpVerb } from "#api/workload/oaas/calls/http.ts";
import { allowedVerbs } from "#api/workload/oaas/calls/http.ts";

import { durableOf, membersOf, serviceOf, timeoutOf } from "./decorators.ts";
import type { DurableOptions, MemberMark } from "./decorators.ts";
import { migrationsOf } from "../state/migrations.ts";
import { tablesOf } from "./table.ts";

/** The name and the options of a callable method. */
export interface MethodMetadata extends DurableOptions {
  readonly name: string;
  readonly stateless: boolean;
  readonly readonly: boolean;
  readonly durable?: boolean;
  readonly timeoutMs?: number;
  readonly workflow?: boolean;
  readonly http?: readonly HttpVerb[];
  readonly access?: "Internal" | "Private";
}

/** The fields and the decorated members of a class. */
export interface ClassMetadata {
  readonly name: string;
  readonly stateFields: readonly string[];
  /** The fields that are a `Table`. */
  readonly tables: readonly string[];
  /** The length of `static migrations`. */
  readonly migrations: number;
  readonly functions: readonly MethodMetadata[];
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
        functions: members.flatMap(methodOf),
        getters: accessors("getter"),
        setters: accessors("setter"),
      },
    ],
  };
}

function methodOf([name, mark]: readonly [string, MemberMark]): readonly MethodMetadata[] {
  if (mark.kind !== "method") return [];
  const { stateless = false, readonly = false, workflow, http, access = "Public" } = mark.options;
  const timeoutMs = timeoutOf(mark.options);
  const options = durableOf(mark.options);
  const durable = options === undefined ? {} : { durable: true, ...options };
  const timeout = timeoutMs === undefined ? {} : { timeoutMs };
  const reach = {
    ...(workflow === true ? { workflow } : {}),
    ...(http === undefined ? {} : { http: allowedVerbs(http) }),
    ...(access === "Public" ? {} : { access }),
  };
  return [{ name, stateless, readonly, ...durable, ...timeout, ...reach }];
}
