// The language model. Any provider of the AI SDK can take the place of its built-in one.
import { createGateway } from "ai";

/** The model that the variables name. Throws if one is missing. */
export function model() {
  const { MODEL_URL: baseURL, MODEL_KEY: apiKey, MODEL_NAME: name } = process.env;
  if (!baseURL || !apiKey || !name) throw new Error("set MODEL_URL, MODEL_KEY and MODEL_NAME");
  return createGateway({ baseURL, apiKey })(name);
}
