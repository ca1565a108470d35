// The fields of an OstTarget that are served; others are refused.

/**
 * The supported fields, as paths below `spec`. Any other field that is set is refused as
 * Unsupported.
 */
export const served: readonly string[] = [
  "capacity",
  "device",
  "formatDevice",
  "image",
  "maintenance",
  "nodeName",
  "overcommitPercent",
  "path",
  "publishedProtocol",
  "resources",
  "scrub",
  "topology",
  "volumeClaimTemplate",
  "weight",
];

/** Fields of the kind that are not supported yet, in the same notation. */
export const unserved: readonly string[] = [];
