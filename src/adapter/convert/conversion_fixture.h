// Fills a cache for the tests of converted copies.
#pragma once

#include <string>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/cache.h"
#include "adapter/verify/adapter_config.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

// Adds an adapter, which the cache's agent then holds.
inline Result<CachedAdapter> add_test_adapter(Cache& cache, const TestAdapter& adapter = {}) {
  const std::string fingerprint(kSha256Digits, 'f');
  CHECK_OK(cache.open());
  TRY(const auto partial, cache.begin(fingerprint, 0));
  if (!partial) return fail(Error::Kind::kConflict, "another download runs");
  write_adapter(partial->folder(), adapter);
  CachedAdapter about;
  for (const std::string_view name : {kAdapterConfigFile, kWeightsFile}) {
    const std::string path = partial->file(std::string(name));
    TRY(const std::string sha256, hash_file(path));
    about.files.push_back({std::string(name), std::filesystem::file_size(path), sha256});
    about.bytes += about.files.back().size;
  }
  return cache.publish(*partial, fingerprint, about);
}

}  // namespace dynamod::adapter
