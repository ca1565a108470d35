// `npm run mock -- [GATEWAY]`: the provider at the address in .env.example. It prints each charge,
// and each delivery to the webhook at the gateway, which is that of `oaas dev` by default.
import { MockProvider, WEBHOOK_PATH } from "./provider.ts";

const provider = new MockProvider();
provider.webhookUrl = (process.argv[2] ?? "http://127.0.0.1:8080") + WEBHOOK_PATH;
provider.afterDelivery = (outcome) => console.log("webhook:", outcome);
provider.afterCharge = (key) => console.log(key, provider.charges.get(key));
const { PAYMENTS_URL } = await provider.listen(9100);
console.log(`mock payment provider at ${PAYMENTS_URL}`);
