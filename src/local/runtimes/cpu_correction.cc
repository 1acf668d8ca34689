// Python runs the import in a .pth file of site-packages, whatever the variables of a pod are.
#include "local/runtimes/cpu_correction.h"

#include <string_view>

#include <fmt/format.h>

#include "local/bundle/bundle.h"
#include "local/runtimes/catalog.h"

namespace dynamod::local {

namespace {

constexpr std::string_view kCorrectionSources = "src/local/runtimes/cpu_lora";
constexpr std::string_view kCorrectionModule = "dynamod_cpu_lora";

Result<> write_if_changed(Files& files, const std::string& path, std::string_view content) {
  if (files.read(path).value_or("") == content) return {};
  return files.write(path, content);
}

// An earlier release may have made the environment with another version of Python.
std::string site_packages(const Folders& folders, const std::string& environment) {
  const auto names = folders.list(environment + "/lib").value_or(std::vector<std::string>());
  for (const std::string& name : names) {
    if (name.starts_with("python3."))
      return fmt::format("{}/lib/{}/site-packages", environment, name);
  }
  return fmt::format("{}/lib/python{}/site-packages", environment, kPythonVersion);
}

}  // namespace

Result<> add_cpu_correction(Files& files, Folders& folders, const std::string& environment) {
  const std::string packages = site_packages(folders, environment);
  const std::string stem = fmt::format("{}/{}", packages, kCorrectionModule);
  const std::string source = fmt::format("{}/{}.py", kCorrectionSources, kCorrectionModule);
  CHECK_OK(folders.make(packages));
  CHECK_OK(write_if_changed(files, stem + ".py", bundled_file(source)));
  return write_if_changed(files, stem + ".pth", fmt::format("import {}\n", kCorrectionModule));
}

Result<> add_cpu_correction_to_images(Folders& folders, const std::string& environment,
                                      const std::string& directory,
                                      std::vector<node::ImageMapping>& images) {
  CHECK_OK(extract_bundled(folders, kCorrectionSources, directory));
  for (node::ImageMapping& image : images) {
    if (image.virtualenv != environment) continue;
    std::string& path = image.variables["PYTHONPATH"];
    path.insert(0, path.empty() ? directory : directory + ":");
  }
  return {};
}

}  // namespace dynamod::local
