// The edition of a package, and what each edition demands. Only the API server reads it: an edition
// that supplied defaults would change a running package when it is raised or rolled back.

import type { Int32 } from "../../meta/index.ts";

/**
 * The part of a package's spec that chooses its checks.
 *
 * @remarks Kubernetes 1.31 takes a quantity as 3 MB long when it estimates the cost of a rule, but
 *   not one that is read as `{'q': value}.q`.
 * @check [
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     rule: "has(self.durableCalls)",
 *     message: "durableCalls: edition 2 needs it; set Hold, or Interleave (the default) if other \
 *       calls may change an object between the attempts of a durable call",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: ["classes[c]"],
 *     rule: "!has(c.code) || (has(self.deployments) && self.deployments.exists(d, d.class == \
 *       c.name && (has(d.replicas) || (has(d.requirements) && \
 *       has(d.requirements.availability)))))",
 *     message: "edition 2 needs an entry in deployments for a class with code; give it replicas \
 *       (1 keeps a single copy of the data) or requirements.availability",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: ["deployments[d]"],
 *     rule: "has(d.shardType) || (has(d.replicas) && d.replicas == 1)",
 *     message: "edition 2 needs shardType unless replicas is 1; set Raft, or Mst for replicas \
 *       that merge, which is final; status.deployments shows the type of existing data",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: ["classes[c]"],
 *     rule: "has(c.code) || has(c.objectIds) || !has(self.deployments) || \
 *       !self.deployments.exists(d, d.class == c.name)",
 *     message: "edition 2 needs objectIds for a deployed class without code; set Exact, or Folded \
 *       (the default) if ids that differ only in case name one object, as in its existing data",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: ["classes[c].functions[b]"],
 *     rule: "has(b.concurrency) || (has(b.stateless) && b.stateless) || (has(b.immutable) && \
 *       b.immutable) || (has(c.code) && !has(b.__function__))",
 *     message: "edition 2 needs concurrency; set Exclusive, or Shared (the default) if calls on \
 *       one object may overlap, or mark this binding as stateless or immutable",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: [
 *       "classes[].storage.size",
 *       "classes[].code.resources.requests.memory",
 *       "classes[].code.resources.limits.memory",
 *       "functions[].provision.deployment.resources.requests.memory",
 *       "functions[].provision.deployment.resources.limits.memory",
 *       "functions[].provision.knative.resources.requests.memory",
 *       "functions[].provision.knative.resources.limits.memory",
 *       "deployments[].dataResources.requests.memory",
 *       "deployments[].dataResources.limits.memory",
 *     ],
 *     rule: "!quantity(string({'q': it}.q)).isLessThan(quantity('1Mi'))",
 *     message: "must be at least 1Mi; write the unit Mi or Gi, because 512 means bytes and 512m \
 *       means thousandths of a byte",
 *   },
 *   {
 *     when: "has(self.edition) && self.edition >= 2",
 *     each: [
 *       "classes[].code.resources",
 *       "functions[].provision.deployment.resources",
 *       "functions[].provision.knative.resources",
 *     ],
 *     rule: "!has(it.requests) || !has(it.limits) || it.requests.all(k, !(k in it.limits) || \
 *       !quantity(string({'q': it.requests[k]}.q)).isGreaterThan( \
 *       quantity(string({'q': it.limits[k]}.q))))",
 *     message: "a value in requests is more than its limit; lower it, or raise the limit",
 *   },
 * ]
 */
export interface Edition {
  /**
   * Edition 2 changes no behaviour, but makes the API server demand the risky choices:
   * durableCalls, a deployment with replicas or an availability for each class with code, shardType
   * unless replicas is 1, objectIds of deployed classes without code, and concurrency of writing
   * bindings. It also refuses sizes and memory below 1Mi, and requests above limits. To raise a
   * running package, write down the values in effect. Default 1.
   *
   * @minimum 1
   * @maximum 2
   */
  readonly edition?: Int32;
}
