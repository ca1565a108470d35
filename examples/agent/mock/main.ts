// `npm run mock`: the model at the address in .env.example.
import { MockModel } from "./model.ts";

const model = new MockModel();
model.wordPauseMs = 120;
const { MODEL_URL } = await model.listen(9200);
console.log(`mock model at ${MODEL_URL}`);
