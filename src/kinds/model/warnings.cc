#include "kinds/model/warnings.h"

#include <optional>
#include <string_view>

#include "protocol/lora/worker_text.h"

namespace dynamod::kinds {

std::vector<std::string> warnings_of(const DynamoModel& model) {
  return model.metadata.deleting() ? std::vector<std::string>() : warnings_of(model.status);
}

std::vector<std::string> warnings_of(const DynamoModelStatus& status) {
  std::vector<std::string> texts;
  const auto add = [&texts](const std::optional<AdapterStatus>& adapter, std::string_view start) {
    if (!adapter) return;
    for (const AdapterWarning& warning : adapter->warnings)
      texts.push_back(std::string(start) + lora::worker_text(warning.message));
  };
  add(status.adapter, "");
  if (status.canary) add(status.canary->adapter, "canary: ");
  return texts;
}

}  // namespace dynamod::kinds
