// The tenants and key IDs of a keys file, for people and for scripts. Pure.
#pragma once

#include <string>

#include "base/document/json.h"
#include "gateway/tenants/keys_file.h"

namespace dynamod::keys {

// One row for each key, and for each tenant without one. Unless `is_wide`, a long list of models is
// cut short.
[[nodiscard]] std::string key_table(const gateway::KeysFile& file, bool is_wide);

// The same rows, under "keys". What is absent or unlimited is null.
[[nodiscard]] json::object key_document(const gateway::KeysFile& file);

// "models: a,b*; weight: 2; limits: 8 parallel"
[[nodiscard]] std::string settings_text(const gateway::TenantEntry& tenant);

}  // namespace dynamod::keys
