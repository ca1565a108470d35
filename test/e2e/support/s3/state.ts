// Describes the stores of a cluster after a failed test.
import { LABELS } from "#api/meta/index.ts";
import { S3_COMPONENT, S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import type { Cluster } from "#hack/cluster/index.ts";

const LOGS = "logs --prefix --tail=25";
const QUESTIONS = [
  "get s3stores -o jsonpath-as-json={.items[*].status}",
  "get osttargets,s3buckets,s3keys,odgmcollections,rvol,rmap,pvc,pods -A -o wide",
  `${LOGS} -n ${S3_NAMESPACE} -l ${LABELS.component}=${S3_COMPONENT}`,
  `${LOGS} -n rawstor-system -l ${LABELS.name}=rawstor-operator`,
  `${LOGS} -n rawstor-system -l ${LABELS.name}=rawstor-mds`,
];

/** Status, objects and the last lines of the logs. A failed question shows its error instead. */
export async function describeStores(cluster: Cluster): Promise<string> {
  const answers = QUESTIONS.map(async (question) => {
    const options = { check: false, timeoutMs: 20_000 };
    const { stdout, stderr } = await cluster.kubectl(question.split(" "), options);
    return `$ kubectl ${question}\n${stdout}${stderr}`;
  });
  return (await Promise.all(answers)).join("\n");
}
