// The wire format of webhooks: AdmissionReview of admission.k8s.io/v1, and ConversionReview of
// apiextensions.k8s.io/v1. A response repeats the type of its review and the uid of the request.
import { errorMessage, isRecord, isTextList, parseJson, type Logger } from "#api/base/index.ts";

import { admit } from "./admit.ts";
import { convertWhole } from "./convert.ts";
import type { Admission, Conversion, Step, Webhook } from "./define.ts";
import { admissionsOf, CONVERSION_PATH, conversionsOf, pathOf, STEPS } from "./define.ts";
import { computePatch, parseExactly, type Document } from "./documents.ts";

/** The webhook at one URL path. */
export interface Route {
  readonly bodyBytesMax: number;
  /** Answers a review. Returns undefined if the text is not a review of the expected type. */
  answer(text: string): Document | undefined;
}

const ADMISSION = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview" };
const CONVERSION = { apiVersion: "apiextensions.k8s.io/v1", kind: "ConversionReview" };
/** A review holds the old and the new object, which the API server limits to 3 MiB each. */
const ADMISSION_BYTES_MAX = 8 * 2 ** 20;
/** A review may hold a whole list. */
const CONVERSION_BYTES_MAX = 32 * 2 ** 20;

/** The routes of the webhooks, by URL path. */
export function routesOf(webhooks: readonly Webhook[], logger: Logger): ReadonlyMap<string, Route> {
  const routes = new Map<string, Route>();
  for (const step of STEPS) {
    for (const one of admissionsOf(webhooks, step)) {
      routes.set(pathOf(step, one.kind), {
        bodyBytesMax: ADMISSION_BYTES_MAX,
        answer: (text) =>
          answer(ADMISSION, parseJson(text), (request) => admitted(one, step, request, logger)),
      });
    }
  }
  const conversions = conversionsOf(webhooks);
  if (conversions.length > 0) {
    routes.set(CONVERSION_PATH, {
      bodyBytesMax: CONVERSION_BYTES_MAX,
      answer: (text) =>
        answer(CONVERSION, parseExactly(text), (request) =>
          converted(conversions, request, logger),
        ),
    });
  }
  return routes;
}

function answer(
  type: typeof ADMISSION,
  review: unknown,
  respond: (request: Document) => Document | undefined,
): Document | undefined {
  if (!isRecord(review)) return undefined;
  const { apiVersion, kind, request } = review;
  if (apiVersion !== type.apiVersion || kind !== type.kind || !isRecord(request)) return undefined;
  const { uid } = request;
  const response = typeof uid === "string" ? respond(request) : undefined;
  return response && { ...type, response: { uid, ...response } };
}

function admitted(
  admission: Admission,
  step: Step,
  request: Document,
  logger: Logger,
): Document | undefined {
  const { object, oldObject, userInfo } = request;
  if (!isRecord(object) || !isRecord(userInfo)) return undefined;
  const { username, groups } = userInfo;
  const {
    object: result,
    warnings,
    denial,
  } = admit(admission, step, object, {
    old: isRecord(oldObject) ? oldObject : undefined,
    user: {
      name: typeof username === "string" ? username : "",
      groups: isTextList(groups) ? groups : [],
    },
  });
  if (denial?.code === 500) logger.error("webhook failed", { cause: denial.message });
  if (denial !== undefined) return { allowed: false, warnings, status: denial };
  const operations = computePatch(object, result);
  if (operations.length === 0) return { allowed: true, warnings };
  const patch = Buffer.from(JSON.stringify(operations)).toString("base64");
  return { allowed: true, warnings, patchType: "JSONPatch", patch };
}

function converted(
  conversions: readonly Conversion[],
  request: Document,
  logger: Logger,
): Document | undefined {
  const { objects, desiredAPIVersion: version } = request;
  if (typeof version !== "string" || !Array.isArray(objects) || !objects.every(isRecord)) {
    return undefined;
  }
  try {
    const convertedObjects = objects.map((object) => {
      const kind = String(object["kind"]);
      const conversion = conversions.find(
        ({ hub }) => hub.kind === kind && version.startsWith(`${hub.group}/`),
      );
      if (conversion === undefined) throw new Error(`this operator has no conversion of ${kind}`);
      return convertWhole(conversion, object, version);
    });
    return { result: { status: "Success" }, convertedObjects };
  } catch (cause: unknown) {
    logger.error("webhook failed", { cause: errorMessage(cause) });
    return { result: { status: "Failure", message: errorMessage(cause) } };
  }
}
