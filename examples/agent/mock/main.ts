// `npm run mock`: the model at the address in .env.example.
import { MockModel } from "./model.ts";

const { MODEL_URL } = await new MockModel().listen(9200);
console.log(`mock model at ${MODEL_URL}`);
