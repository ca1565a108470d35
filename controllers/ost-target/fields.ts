// The fields of an OstTarget that are served; others are refused.

/** Paths below `spec`; anything else that is set is refused as Unsupported. */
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

/** Fields that the kind has and that are not served yet, as in the table above. */
export const unserved: readonly string[] = [];
