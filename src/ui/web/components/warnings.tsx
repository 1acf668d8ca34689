// Why an adapter's answers may differ from those in training.
import type { Model } from "../api";
import { warningsOf } from "../text/state";
import { Icon } from "./icon";

export function Warnings({ model }: { model: Model }) {
  return (
    <>
      {warningsOf(model).map((warning) => (
        <div key={warning} class="banner warn" role="note">
          <Icon name="warning" />
          <p>{warning}</p>
        </div>
      ))}
    </>
  );
}
