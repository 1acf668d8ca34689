// The endpoint and the key or SAS of an Azure storage account, and Shared Key signatures. Pure.
#pragma once

#include <string>

#include "adapter/sources/cloud/token_client.h"

namespace dynamod::adapter {

struct AzureAccount {
  std::string name;
  Url endpoint = {};        // its path ends with "/"
  std::string key = {};     // decoded; a secret
  std::string sas = {};     // a query without "?"; a secret, and never set with `key`
  std::string origin = {};  // the variable that `key` or `sas` came from
};

// The account `name`, with the key, SAS and BlobEndpoint of `env` only if they are for that
// account. Errors name variables but no values: kUnauthorized for settings, kBadRequest for the
// name or an endpoint.
[[nodiscard]] Result<AzureAccount> find_azure_account(const Env& env, const std::string& name);

// Adds x-ms-date and Authorization to the `headers` of a GET. `path` is the URL's whole path,
// percent-encoded. Of the headers that Azure signs, only If-Match, Range and x-ms-version may be
// set.
void sign_shared_key(http::Headers& headers, const AzureAccount& account, const std::string& path,
                     FormFields parameters, WallTime now);

}  // namespace dynamod::adapter
