// `npm run mock`: the provider at the address in .env.example. It prints each charge.
import { MockProvider } from "./provider.ts";

const provider = new MockProvider();
provider.afterCharge = (key) => console.log(key, provider.charges.get(key));
const { PAYMENTS_URL } = await provider.listen(9100);
console.log(`mock payment provider at ${PAYMENTS_URL}`);
