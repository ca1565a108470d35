// The descriptor of a method. The decorator produces it, a ClassRuntime lists it in its status, and
// the route of an OdgmCollection carries the part that data pods need. A field of `RouteOptions`
// appears in both kinds; `MethodStatus` repeats one only to give it another description.
import type { Int32 } from "../../meta/index.ts";

import type { Access, BindingName, HttpVerb } from "./class-spec.ts";

/** The options of a method that reach the data pods, in the protobuf fields of the same names. */
export interface RouteOptions {
  /**
   * Every call is stored before it starts, and retried until the function succeeds or reports an
   * application error. Not available on Mst shards, which record no calls, or for a stateless or
   * immutable function. Default false.
   */
  readonly durable?: boolean;
  /** A durable call keeps its object between attempts. Needs call format 2. Default false. */
  readonly hold?: boolean;
  /**
   * Most attempts of a durable call. Needs call format 2. Default: as many as fit into a day.
   *
   * @minimum 1
   * @maximum 1000000
   */
  readonly attempts?: Int32;
  /**
   * A durable method of a class that takes no turn, and can sleep or wait for a condition. Needs
   * call format 2. Default false.
   */
  readonly workflow?: boolean;
  /** The caller that started a workflow may interrupt it. Needs call format 3. Default false. */
  readonly interruptible?: boolean;
  /**
   * The HTTP methods with which a method of a class is called at its `http` route. Other routes
   * refuse it. Default: an ordinary function.
   *
   * @maxItems 6
   * @x-kubernetes-list-type set
   */
  readonly http?: readonly HttpVerb[];
}

/** A method of the class's code. */
export interface MethodStatus extends RouteOptions {
  /** Its name. */
  readonly name: BindingName;
  /** It needs no object. */
  readonly stateless?: boolean;
  /** It changes nothing. */
  readonly readonly?: boolean;
  /** Its calls are stored before they start, and retried until they end. */
  readonly durable?: boolean;
  /** Overrides spec.durableCalls: true is Hold, false is Interleave. */
  readonly hold?: boolean;
  /** Most attempts of a durable call, if the method sets a limit. */
  readonly attempts?: Int32;
  /** Timeout that the method sets for itself. */
  readonly timeoutMs?: Int32;
  /** It is durable, takes no turn, and can sleep or wait for a condition. */
  readonly workflow?: boolean;
  /**
   * The HTTP methods with which it is called at its `http` route. Other routes refuse it.
   *
   * @maxItems 6
   * @x-kubernetes-list-type set
   */
  readonly http?: readonly HttpVerb[];
  /** The method's access, unless a binding of the package sets one. Absent: Public. */
  readonly access?: Access;
}
