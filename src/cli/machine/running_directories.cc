// Checks the default directories.
#include "cli/machine/running_directories.h"

#include "base/system/folders.h"
#include "cli/machine/up_options.h"
#include "local/up/running_file.h"

namespace dynamod::cli {

std::vector<std::string> default_directories(const Env& env) {
  std::vector<std::string> directories{default_data_dir(env)};
  const std::string chosen = env.get("DYNAMOD_DATA_DIR");
  if (!chosen.empty() && chosen != directories.front())
    directories.insert(directories.begin(), chosen);
  for (const char* suffix : {"-serve", "-demo"}) {
    const std::string parent = default_data_dir(env) + suffix;
    for (const std::string& name :
         make_real_folders()->list(parent).value_or(std::vector<std::string>()))
      directories.push_back(parent + "/" + name);
  }
  return directories;
}

std::vector<std::string> running_directories(const Env& env) {
  const auto files = make_real_files();
  std::vector<std::string> directories = default_directories(env);
  std::erase_if(directories, [&files](const std::string& directory) {
    return !find_running(*files, running_file(directory));
  });
  return directories;
}

}  // namespace dynamod::cli
