#include "ui/target_choice.h"

#include <gtest/gtest.h>

namespace dynamod::ui {
namespace {

// The answers are for a top-level command, the plugin and `down`, and "?" is a refusal.
TEST(ChooseTarget, OnlyThePluginGuesses) {
  const std::pair<Targets, const char*> rows[] = {
      {{}, ",,,"},
      {{.running = {"a"}}, "a,a,a,implied"},
      {{.cluster = "c"}, ",,,"},
      {{.cluster = "c", .running = {"a"}}, "?,,a,"},
      {{.cluster = "c", .is_cluster_local = true, .running = {"a"}}, ",,a,implied"},
      {{.running = {"a", "b"}}, "?,?,?,"},
      {{.running = {"a", "b"}, .first_default = "a"}, "?,a,?,"},
      {{.running = {"a", "b"}, .default_directory = "a", .first_default = "a"}, "?,a,a,"},
      {{.has_kubeconfig_variable = true, .running = {"a"}}, ",,a,"},
      {{.has_kubeconfig_variable = true, .kubeconfig_instance = "b", .running = {"a"}}, ",,?,"},
      {{.has_kubeconfig_variable = true, .kubeconfig_instance = "b", .running = {"a", "b"}},
       ",,b,"},
      {{.running = {"a"}, .is_in_pod = true}, "?,,a,"},
      {{.data_dir_variable = "b", .cluster = "c", .running = {"a"}}, "b,,b,"}};
  for (const auto& [targets, expected] : rows) {
    std::string found;
    for (const Spelling spelling : {Spelling::kTopLevel, Spelling::kPlugin, Spelling::kMachine})
      found += choose_target(targets, spelling).value_or("?") + ",";
    EXPECT_EQ(found + (is_implied(targets, "a") ? "implied" : ""), expected);
  }
}

}  // namespace
}  // namespace dynamod::ui
