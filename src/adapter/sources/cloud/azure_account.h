// Finds the endpoint and credentials of an Azure storage account, and signs requests with its
// Shared Key. SAS stands for shared access signature. Pure.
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

// Returns the account `name`. The key, SAS and BlobEndpoint in `env` are used only if they are for
// that account. Fails with kUnauthorized for bad settings, and with kBadRequest for a bad name or
// endpoint. Errors name variables, but never their values.
[[nodiscard]] Result<AzureAccount> find_azure_account(const Env& env, const std::string& name);

// Adds x-ms-date and Authorization to the `headers` of a GET. `path` is the URL's whole path,
// percent-encoded. Of the headers that Azure signs, only If-Match, Range and x-ms-version may be
// set.
void sign_shared_key(http::Headers& headers, const AzureAccount& account, const std::string& path,
                     FormFields parameters, WallTime now);

}  // namespace dynamod::adapter
