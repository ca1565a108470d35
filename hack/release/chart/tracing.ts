// The values `tracing`, which become OTEL_* variables of the gateway and the operators.
import { OTEL_ENV, OTLP_PROTOCOLS } from "#api/workload/tracing.ts";

import type { Variables } from "./manifest.ts";
import { group, oneOf, SWITCH, value, type Group } from "./schema.ts";
import type { TemplateText } from "./template-text.ts";

const TRACING = "($.Values.tracing)";
const TRACED = ["gateway", "oaas-operator", "rawstor-operator"];

/** The group of values under `tracing`. */
export function tracingValues(): Group {
  return group("Spans for an OpenTelemetry collector.", {
    endpoint: value(
      "URL of its OTLP receiver, such as http://otel-collector.monitoring:4318; off if empty.",
      { type: "string", pattern: "^(https?://[^\\s/]+(/\\S*)?)?$" },
      "",
    ),
    protocol: value(
      "If empty: grpc on port 4317, else http/protobuf.",
      oneOf("", ...OTLP_PROTOCOLS),
      "",
    ),
    samplingRatio: value(
      "Share of the gateway's calls that are traced, where the class sets none.",
      { type: "number", minimum: 0, maximum: 1 },
      0.1,
    ),
    allClasses: value("The default of telemetry.enabled of classes.", SWITCH, false),
  });
}

/** The OTEL_* variables, if the workload exports spans. */
export function tracingVariables(text: TemplateText, workload: string): readonly Variables[] {
  if (!TRACED.includes(workload)) return [];
  const quoted = (name: string, expression: string): string =>
    `- name: ${name}\n  value: {{ ${expression} | quote }}`;
  const ratio = `${TRACING}.samplingRatio`;
  const sampling = [
    quoted(OTEL_ENV.sampler, '"parentbased_traceidratio"'),
    quoted(OTEL_ENV.samplerArg, `ternary 0.1 ${ratio} (kindIs "invalid" ${ratio})`),
  ];
  const isOn = `${TRACING}.endpoint`;
  const variables = text.item(() =>
    [
      `{{- if ${isOn} }}`,
      quoted(OTEL_ENV.endpoint, isOn),
      `{{- with ${TRACING}.protocol }}`,
      quoted(OTEL_ENV.protocol, "."),
      "{{- end }}",
      // Reconciles are few, so the operators trace all of them.
      ...(workload === "gateway" ? sampling : []),
      "{{- end }}",
    ].join("\n"),
  );
  return [{ when: isOn, items: [variables] }];
}
