// Public exports for webhooks. They have an entry of their own, so that an operator without
// webhooks loads neither the server nor the certificate library.
export { defineAdmission, defineConversion, spoke } from "./define.ts";
export type {
  Admission,
  AdmissionContext,
  Conversion,
  Converted,
  FieldProblem,
  Sparse,
  Spoke,
  SpokeFunctions,
  Webhook,
} from "./define.ts";
export { renderWebhooks, WEBHOOK_PORT } from "./manifests.ts";
export type { WebhookInstall, WebhookManifests } from "./manifests.ts";
export { serveWebhooks } from "./serve.ts";
export type { WebhookOptions, WebhookServing } from "./serve.ts";
