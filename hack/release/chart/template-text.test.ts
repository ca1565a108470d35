import { expect, it } from "@jest/globals";

import { TemplateText } from "./template-text.ts";

it("values stand where their marks were, alone or within a text", () => {
  const text = new TemplateText();
  const object = { image: text.value(".a"), args: [`--level=${text.value(".b")}`] };
  expect(text.write(object)).toBe("image: {{ .a }}\nargs:\n  - --level={{ .b }}");
});

it("blocks take whole lines and know their column", () => {
  const text = new TemplateText();
  const object = {
    spec: { ...text.optional("tolerations", ".t"), list: [text.item(() => "- 1")] },
  };
  expect(text.write(object).split("\n")).toEqual([
    "spec:",
    "  {{- with .t }}",
    "  tolerations:",
    "    {{- toYaml . | nindent 4 }}",
    "  {{- end }}",
    "  list:",
    "    - 1",
  ]);
});

it("what a manifest says stays its text, also where it looks like a template", () => {
  expect(new TemplateText().write({ hint: "{{ .Values }}" })).toBe('hint: "{{ "{{" }} .Values }}"');
});
