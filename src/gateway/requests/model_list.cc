// A list has every model that exists from its start to its end exactly once.
#include "gateway/requests/model_list.h"

#include <memory>
#include <utility>

namespace dynamod::gateway {

namespace {

// About 50 kB, and a few microseconds under the router's lock.
constexpr std::size_t kModelsPerPiece = 400;

// `model` is null for a base model.
std::string model_json(std::string_view name, const Model* model) {
  json::object object{{"id", name},
                      {"object", "model"},
                      {"created", 0},
                      {"owned_by", "dynamod"},
                      {"parent", nullptr}};
  if (model != nullptr) {
    object["created"] =
        std::chrono::duration_cast<std::chrono::seconds>(model->created.time_since_epoch()).count();
    object["parent"] = model->base.view();
  }
  return encode_json(json::value(std::move(object)));
}

class ModelListBody final : public http::Body {
 public:
  explicit ModelListBody(const Router& router) : router_(router) {
    for (const std::string& name : router_.listed_bases()) {
      const std::optional<Target> target = router_.find(name);
      if (target && !target->model) add(name, nullptr);
    }
  }

  Async<std::optional<std::string>> next() override {
    if (is_complete_) co_return std::nullopt;
    const std::vector<ModelPtr> models = router_.page(last_name_, kModelsPerPiece);
    for (const ModelPtr& model : models) add(model->name, model.get());
    is_complete_ = models.size() < kModelsPerPiece;
    if (is_complete_) {
      piece_ += "]}";
    } else {
      last_name_ = models.back()->name;
    }
    co_return std::exchange(piece_, {});
  }

 private:
  void add(std::string_view name, const Model* model) {
    piece_ += std::exchange(separator_, ",");
    piece_ += model_json(name, model);
  }

  const Router& router_;
  std::string piece_ = R"({"object":"list","data":[)";
  std::string_view separator_;
  std::string last_name_;
  bool is_complete_ = false;
};

}  // namespace

http::Response list_models(const Router& router) {
  return {.headers = {{"Content-Type", "application/json"}},
          .body = std::make_unique<ModelListBody>(router)};
}

http::Response describe_model(const Target& target) {
  return http::json_response(200, model_json(target.name(), target.model.get()));
}

}  // namespace dynamod::gateway
