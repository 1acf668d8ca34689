// One version's answer, and who gave it.
import { Icon, type IconName, type Tone } from "../components/icon";
import { Card } from "../components/layout";
import { seconds, shortDigest } from "../text/format";
import { type Answer, isRunning } from "./answer";

const STATES: Record<Answer["state"], { name: IconName; tone: Tone }> = {
  Waiting: { name: "waiting", tone: "muted" },
  Streaming: { name: "half", tone: "busy" },
  Done: { name: "ok", tone: "good" },
  Stopped: { name: "stop", tone: "muted" },
  Failed: { name: "failed", tone: "bad" },
};

export function Pane({
  title,
  subtitle,
  answer,
}: {
  title: string;
  subtitle: string;
  answer: Answer | undefined;
}) {
  return (
    <Card title={title} aside={subtitle}>
      <div class="answer" aria-live="polite" aria-busy={answer && isRunning(answer)}>
        {answer ? <p class="text">{answer.text}</p> : <p class="muted">The answer appears here.</p>}
        {answer?.error && <p class="failure">{answer.error}</p>}
      </div>
      {answer && (
        <div class="answer-footer">
          <p class="inline">
            <Icon {...STATES[answer.state]} />
            <b>{answer.state}</b>
            {timings(answer)}
          </p>
          <p>{answer.done?.worker && `Answered by ${answer.done.worker}`}</p>
          <p>
            {answer.done?.digest && <code title={answer.done.digest}>{shortDigest(answer.done.digest)}</code>}
            {answer.done?.load && <span class="tag">{answer.done.load}</span>}
          </p>
        </div>
      )}
    </Card>
  );
}

function timings({ firstToken, total, done }: Answer): string {
  return [
    firstToken !== undefined && `first token ${seconds(firstToken)} (includes connecting to the pod)`,
    total !== undefined && `total ${seconds(total)}`,
    done?.finishReason === "length" && "reached the token limit",
  ]
    .filter(Boolean)
    .join(" · ");
}
