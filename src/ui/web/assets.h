// The files of the dashboard's page, which the build bundles from the TypeScript in this directory
// and compiles into the program. The page keeps its routes in the fragment of its address, so the
// server needs no fallback for unknown paths.
#pragma once

#include <span>
#include <string_view>

namespace dynamod::ui {

struct WebAsset {
  std::string_view path;  // The request's path: "/" for the page itself, "/app.js", ...
  std::string_view content_type;
  std::string_view content;
};

// Returns an empty list in a program that was built with DYNAMOD_DASHBOARD=OFF.
[[nodiscard]] std::span<const WebAsset> web_assets();

// Returns null if no asset has exactly this path.
[[nodiscard]] const WebAsset* find_web_asset(std::string_view path);

}  // namespace dynamod::ui
