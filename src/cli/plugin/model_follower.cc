#include "cli/plugin/model_follower.h"

#include <expected>
#include <string>
#include <utility>

#include "base/async.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "base/with_timeout.h"
#include "cli/plugin/observe.h"
#include "cli/plugin/session.h"
#include "kinds/model/warnings.h"
#include "ui/overview/live_screen.h"
#include "ui/overview/model_set_wait.h"
#include "ui/terminal_text.h"
#include "ui/up_view.h"
#include "ui/view/observer.h"
#include "ui/view/view.h"

namespace dynamod::plugin {

namespace {

class ModelFollower {
 public:
  ModelFollower(Session& session, FollowRequest request)
      : session_(session),
        options_{.ns = request.ns,
                 .only_model = request.models.size() == 1 ? request.models.front().name : "",
                 .only_base = request.only_base,
                 .gateways = view::Gateways::kListOnly},
        shows_from_(session.clock().now() + request.quiet_for),
        wait_(std::move(request.ns), std::move(request.models)) {}

  Async<> follow() {
    const auto views = start_observer(session_, options_).subscribe();
    while (!wait_.has_ended()) {
      const auto view = co_await views->next();
      CO_CHECK(take(*view));
    }
    co_return Result<>();
  }

  [[nodiscard]] FollowedModels result() const { return {wait_.models(), outage_}; }

 private:
  Result<> take(const view::View& view) {
    using enum view::Connection::State;
    if (view.connection.state == kLoading) return {};
    if (view.connection.state == kDisconnected) {
      if (std::exchange(outage_, view.connection.message) != view.connection.message) {
        Session::note(outage_);
        screen_ = {};  // The next bars go below the note.
      }
      return {};
    }
    if (view.connection.state != kConnected) {
      const std::string subject =
          options_.only_model.empty() ? "the models" : "dynamomodel/" + options_.only_model;
      return fail(
          Error::Kind::kForbidden,
          subject + " cannot be followed; --wait=false does not try. " + view.connection.message);
    }
    outage_.clear();
    const SteadyTime now = session_.clock().now();
    wait_.take(view, now);
    if (session_.wants_document() || now < shows_from_) return {};
    if (overview::LiveScreen::is_available(session_.env().get("TERM")))
      return screen_.draw(wait_.screen(overview::LiveScreen::rows(), cli::screen_size().columns));
    return Session::print(wait_.new_lines());
  }

  Session& session_;
  view::ObserverOptions options_;
  SteadyTime shows_from_;
  overview::ModelSetWait wait_;
  overview::LiveScreen screen_;
  std::string outage_;
};

}  // namespace

Async<FollowedModels> follow_models(Session& session, FollowRequest request) {
  const Duration limit = request.limit;
  ModelFollower follower(session, std::move(request));
  const Result<> ended = co_await with_timeout(session.clock(), limit, "wait", follower.follow());
  if (!ended && ended.error().kind != Error::Kind::kTimeout)
    co_return std::unexpected(ended.error());
  co_return follower.result();
}

void note_answer_warnings(const view::Model& model) {
  for (const std::string& warning : model.warnings) {
    std::string text = ui::wrapped("Warning: ", model.shown_name() + ": " + warning);
    text.pop_back();
    Session::note(text);
  }
}

void note_answer_warnings(const kinds::DynamoModel& model) {
  note_answer_warnings(
      view::Model{.name = model.spec.model_name, .warnings = kinds::warnings_of(model)});
}

}  // namespace dynamod::plugin
