// The tools that the model may call.
import { z } from "zod";

import type { ToolCall } from "./model.ts";

const SCHEMAS = {
  recall: z
    .object({ position: z.int().nonnegative() })
    .describe("Reads an earlier message of this conversation. The first has position 0."),
  remember: z
    .object({ fact: z.string().min(1).max(200) })
    .describe("Adds a fact to all later prompts, if the user approves."),
};

type Arguments = z.infer<(typeof SCHEMAS)[keyof typeof SCHEMAS]>;

/** The tools as the model's API takes them. */
export const TOOLS = Object.entries(SCHEMAS).map(([name, schema]) => ({
  type: "function",
  function: { name, description: schema.description, parameters: z.toJSONSchema(schema) },
}));

/** The arguments of a call of a tool, or the mistake that the model has made. */
export function parseTool({ function: tool }: ToolCall): Arguments | { mistake: string } {
  if (tool.name !== "recall" && tool.name !== "remember") {
    return { mistake: `There is no tool ${tool.name}.` };
  }
  try {
    return SCHEMAS[tool.name].parse(JSON.parse(tool.arguments));
  } catch (error) {
    return { mistake: `Invalid arguments: ${String(error)}` };
  }
}
