// Serves what CustomResourceDefinitions in the store define: watches them, accepts their names,
// registers their resources, and cleans up after those that are deleted.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "local/apiserver/custom_strategy.h"
#include "local/apiserver/validation/crd_object.h"
#include "local/apiserver/write_requests.h"

namespace dynamod::apiserver {

class CustomResources {
 public:
  // All outlive the object.
  CustomResources(const Core& core, const WriteRequests& writes, const Conversions& conversions);

  // Registers what is stored already: before the first request.
  void load();
  // Follows the store until it is cancelled.
  [[nodiscard]] Async<> follow();

  // All versions served of one group version.
  [[nodiscard]] std::vector<std::shared_ptr<const CustomResource>> definitions_in(
      std::string_view group, std::string_view version) const;

 private:
  struct Served {
    std::string group = {};
    std::string plural = {};
    std::int64_t generation = 0;
    CustomState state = CustomState::kServed;
    std::shared_ptr<const CustomResource> definition = {};
    ResourcePtr stored = {};  // the version that is stored, served or not
  };

  // What a look at a stored definition finds.
  struct Seen {
    bool dying = false;
    bool established = false;    // as it is stored
    bool may_be_served = false;  // established, or about to be called so
    std::int64_t generation = 0;
    std::optional<json::object> status = {};                        // to be written
    Result<std::shared_ptr<const CustomResource>> definition = {};  // of one that may be served
  };

  // Definitions may be megabytes: they are read on an Offload, but for those of the beginning.
  [[nodiscard]] std::move_only_function<Result<Seen>()> reading(ObjectPtr stored) const;
  [[nodiscard]] Async<> look_at(std::string name);
  [[nodiscard]] Async<> keep_status(std::string name, Seen seen);
  [[nodiscard]] Async<> clean_up(std::string name, Seen seen);
  [[nodiscard]] Async<bool> delete_instances(std::string collection);
  void register_definition(const std::string& name, const Seen& seen, CustomState state);
  void unregister(const std::string& name);
  [[nodiscard]] RequestPtr own_request(const kube::ObjectKey& key, std::string subresource) const;

  const Core& core_;
  const WriteRequests& writes_;
  const Conversions& conversions_;
  std::map<std::string, Served> served_;
  std::vector<std::string> cleaning_;  // definitions whose objects take their time to go
};

}  // namespace dynamod::apiserver
