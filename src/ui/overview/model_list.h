// What `dynamod list` prints: the names that clients call, and the URL at which they work.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "ui/model_routes.h"
#include "ui/overview/status_text.h"
#include "ui/view/view.h"

namespace dynamod::overview {

struct ListedAdapter {
  const view::Model* model = nullptr;
  std::string name = {};         // This name selects it at the URL of its base model.
  bool has_newer_files = false;  // Its directory has other files than those that serve.
};

struct ListedBase {
  const view::Base* base = nullptr;
  std::string name = {};  // This name selects it at the URL.
  std::string url = {};   // It is "" if no address is known.
  std::vector<ListedAdapter> adapters = {};
};

// `addresses` has an entry for each of the view's base models, whose URL is "" if none is known.
// `newer` has the UIDs of the models with newer files. The result points into `view`.
[[nodiscard]] std::vector<ListedBase> list_models(const view::View& view,
                                                  const std::vector<ui::ClientAddress>& addresses,
                                                  const std::set<std::string>& newer = {});

// Returns a table and a URL for each base model, then the warnings and what needs attention.
[[nodiscard]] std::string list_text(const view::View& view, const std::vector<ListedBase>& bases,
                                    const TextOptions& options);

// Returns the document of -o json and -o yaml. Every field is always present.
[[nodiscard]] json::object list_document(const std::vector<ListedBase>& bases);

}  // namespace dynamod::overview
