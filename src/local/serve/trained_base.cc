#include "local/serve/trained_base.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include "adapter/cache/disk.h"
#include "adapter/sources/hub_layout.h"
#include "adapter/verify/adapter_config.h"
#include "adapter/verify/base_name.h"
#include "adapter/verify/inspect.h"

namespace dynamod::serve {

namespace {

constexpr std::size_t kTrainedConfigBytesMax = std::size_t{4} << 20;

bool is_present(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// Some trainers save the base model's config beside the adapter, but not its weights.
bool is_base_directory(const std::string& path) {
  if (!is_present(path + "/config.json")) return false;
  if (!is_present(fmt::format("{}/{}", path, adapter::kAdapterConfigFile))) return true;
  return std::ranges::any_of(
      adapter::list_folder(path).value_or(std::vector<std::string>()), [](const std::string& name) {
        return name.starts_with("model") || name.starts_with("pytorch_model") ||
               name.starts_with("consolidated");
      });
}

std::string trained_on(const FoundAdapter& found) {
  const auto text = adapter::read_small(
      fmt::format("{}/{}", found.path, adapter::kAdapterConfigFile), kTrainedConfigBytesMax);
  const auto config = adapter::parse_adapter_config(text.value_or(""));
  return config ? config->base_model : "";
}

}  // namespace

bool names_adapters(const std::string& text, const std::string& home) {
  const AdapterArgument argument = parse_adapter_argument(text, home);
  if (argument.path.empty() || !argument.name.empty()) return !argument.name.empty();
  if (is_base_directory(argument.path)) return false;
  return !find_adapters({argument}, SearchMode::kWatch).adapters.empty();
}

std::string base_argument(std::string_view trained_on) {
  if (const auto cached = adapter::parse_hub_path(trained_on))
    return base_argument(cached->repository);
  const bool is_path = trained_on.starts_with('/') || trained_on.starts_with('.');
  for (const std::string_view ending : {"-unsloth-bnb-4bit", "-bnb-4bit"}) {
    if (!is_path && trained_on.starts_with("unsloth/") && trained_on.ends_with(ending))
      trained_on.remove_suffix(ending.size());
  }
  return std::string(trained_on);
}

Result<std::string> trained_base(const std::vector<AdapterArgument>& arguments) {
  const auto refuse = [](const std::string& cause) {
    return fail(Error::Kind::kInvalid,
                cause + ". Name the base model first: dynamod serve ORG/MODEL ADAPTER");
  };
  std::string base;
  std::string first;
  for (const FoundAdapter& found : find_adapters(arguments, SearchMode::kOnce).adapters) {
    const std::string named = found.path.empty() ? "" : base_argument(trained_on(found));
    if (named.empty()) continue;
    if (base.empty()) {
      base = named;
      first = found.name;
    } else if (adapter::are_different_models(base, named)) {
      return refuse(
          fmt::format("{} was trained on {:?}, and {} on {:?}", first, base, found.name, named));
    }
  }
  if (base.empty()) return refuse("no adapter_config.json in a local directory names a base model");
  const bool is_path = base.starts_with('/') || base.starts_with('.') || base.starts_with('~') ||
                       std::ranges::count(base, '/') != 1;
  if (is_path && !is_present(base))
    return refuse(fmt::format("{} was trained on {:?}, which this machine lacks", first, base));
  return base;
}

}  // namespace dynamod::serve
