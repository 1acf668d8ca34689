// Bad requests and large bodies: each gets a clear error, and disturbs no other request.
#include "gateway/gateway_fixture.h"
#include "protocol/inference/request_body.h"

namespace dynamod::gateway {
namespace {

constexpr std::size_t kKiB = 1024;
constexpr std::size_t kMiB = kKiB * kKiB;

class RequestHandlerTest : public GatewayTest {
 protected:
  RequestHandlerTest() : agent_(add_worker()) {
    options_.body_memory_bytes = 4 * kMiB;
    declare("acme-support");
    start();
  }

  // A valid request of `size` bytes whose model comes last, in pieces of 64 KiB.
  http::Request upload(std::size_t size, Duration gap = {},
                       ScriptedBody::End end = ScriptedBody::End::kClean) {
    std::string body = R"({"prompt":"","model":"acme-support"})";
    body.insert(11, size - body.size(), 'x');
    std::deque<std::string> pieces;
    for (std::size_t at = 0; at < size; at += 64 * kKiB)
      pieces.push_back(body.substr(at, 64 * kKiB));
    return {.method = "POST",
            .target = "/v1/completions",
            .headers = {{"Content-Length", std::to_string(size)}},
            .body = std::make_unique<ScriptedBody>(loop, std::move(pieces), gap, end)};
  }

  // It declares `size` bytes, sends `sent` of them and then nothing.
  ClientCall& stall(std::size_t size, std::size_t sent) {
    http::Request request = upload(sent, {}, ScriptedBody::End::kHang);
    request.headers.set("Content-Length", std::to_string(size));
    return begin(std::move(request));
  }

  ScriptedAgent& agent_;
};

TEST_F(RequestHandlerTest, RefusesBadRequestsWithoutAskingAWorker) {
  struct Case {
    const char* path;
    const char* body;
    int status;
    const char* message;
  };

  for (const Case& bad : std::initializer_list<Case>{
           {"/v1/completions", "", 400, "JSON"},
           {"/v1/completions", R"({"model":"base")", 400, "JSON"},
           {"/v1/completions", R"({"model":"base","mod\u0065l":"acme-support"})", 400, "model"},
           {"/v1/completions", R"({"model":7})", 400, "model"},
           {"/v1/completions", R"({"model":"base","lora_path":"/x"})", 400, "lora_path"},
           {"/v1/completions", R"({"model":"acme-suport"})", 404, "Did you mean `acme-support`?"},
           {"/v1/completions", R"({"model":"Base"})", 404, "Did you mean `base`?"},
           {"/v1/completions", R"({"model":"base:acme-support"})", 404, "does not exist"},
           {"/v1/load_lora_adapter", "{}", 404, "does not serve"},
           {"/v1/loras", "{}", 404, "does not serve"},
           {"/v1/completions/../ensure", "{}", 404, "does not serve"},
           {"/v1/models", "{}", 405, "Use GET"}}) {
    const ClientCall& call = send(post(bad.body, bad.path));
    EXPECT_EQ(call.status, bad.status) << bad.path << bad.body;
    EXPECT_THAT(call.error("message"), HasSubstr(bad.message));
  }
  EXPECT_EQ(send({.target = "/v1/completions"}).headers.get("allow"), "POST");
  EXPECT_TRUE(agent_.seen.empty());
}

TEST_F(RequestHandlerTest, AnEscapedKeyStillNamesTheAdapter) {
  EXPECT_EQ(send(post(R"({"mod\u0065l":"acme\u002dsupport"})")).status, 200);
  EXPECT_EQ(agent_.seen.at(0).headers.get("x-dynamod-model"), "acme-support");
}

TEST_F(RequestHandlerTest, MessagesGetErrorsInAnthropicsShape) {
  const ClientCall& call = send(post(R"({"model":"none"})", "/v1/messages?beta=true"));
  EXPECT_EQ(string_at(parsed(call.body), "type"), "error");
  EXPECT_EQ(call.error("type"), "not_found_error");
}

TEST_F(RequestHandlerTest, RefusesAnOversizeBodyWithOrWithoutItsLength) {
  http::Request declared = upload(kKiB, kNever);
  declared.headers.set("Content-Length", std::to_string(inference::kRequestBytesMax + 1));
  const ClientCall& call = send(std::move(declared));
  EXPECT_EQ(call.status, 413);
  EXPECT_THAT(call.error("message"), HasSubstr("32 MiB"));
  EXPECT_EQ(send(post(std::string(inference::kRequestBytesMax + 1, ' '))).status, 413);
}

TEST_F(RequestHandlerTest, LargeBodiesTakeTurnsWithinTheBudget) {
  agent_.usual.delay = seconds(1);
  std::vector<ClientCall*> calls;
  for (int count = 0; count < 6; ++count) calls.push_back(&begin(upload(3 * kMiB / 2)));
  std::size_t most = 0;
  loop.run_until([&] {
    most = std::max(most, gateway_->shared().memory.used_by_bodies());
    return std::ranges::all_of(calls, &ClientCall::is_done);
  });
  EXPECT_EQ(most, (3 * kMiB) + (4 * http::kSmallBodyBytesMax)) << "two, and the starts of four";
  for (const ClientCall* call : calls) EXPECT_EQ(call->status, 200);
  EXPECT_EQ(agent_.seen.back().body.size(), 3 * kMiB / 2);
}

TEST_F(RequestHandlerTest, ABodyWithoutALengthKeepsOnlyWhatItUses) {
  agent_.usual.delay = seconds(1);
  http::Request request = upload(kMiB + 5);
  request.headers = {};
  ClientCall& call = begin(std::move(request));
  propagate();
  EXPECT_EQ(gateway_->shared().memory.used_by_bodies(), kMiB + 5);
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(RequestHandlerTest, AFullShareDelaysOnlyBodiesOfItsClass) {
  agent_.usual.delay = seconds(60);
  const ClientCall& held = begin(upload(3 * kMiB));
  propagate();
  agent_.usual.delay = {};
  ClientCall& large = begin(upload(2 * kMiB));
  const ClientCall& leaving = begin(upload(2 * kMiB));
  EXPECT_EQ(send(upload(kKiB)).took, seconds(0));
  EXPECT_EQ(send(upload(kMiB)).took, seconds(0));
  propagate();
  leaving.leave->interrupt();
  EXPECT_EQ(finish(large).status, 429);
  EXPECT_EQ(large.headers.get("retry-after"), "1");
  held.leave->interrupt();
  EXPECT_EQ(send(upload(2 * kMiB)).status, 200);
}

TEST_F(RequestHandlerTest, AnUploadThatStallsEarlyReservesOnlyItsStart) {
  stall(kMiB, 64 * kKiB);
  propagate();
  EXPECT_EQ(gateway_->shared().memory.used_by_bodies(), 64 * kKiB);
  EXPECT_EQ(send(upload(kMiB)).took, seconds(0));
}

TEST_F(RequestHandlerTest, AnyNumberOfStalledUploadsDelaysANewOneForASecond) {
  for (const std::size_t size : {kMiB, 3 * kMiB}) {
    const ClientCall& first = stall(size, size - 1);
    loop.run_for(milliseconds(1));
    for (int count = 0; count < 50; ++count) stall(size, 128 * kKiB);
    propagate();
    const ClientCall& honest = send(upload(size));
    EXPECT_EQ(honest.status, 200);
    EXPECT_LE(honest.took, seconds(1));
    EXPECT_EQ(first.status, 408);
  }
}

TEST_F(RequestHandlerTest, ATricklingUploadIsEndedOnlyIfAnotherWaits) {
  EXPECT_EQ(send(upload(kMiB, milliseconds(500))).status, 200);
  const ClientCall& trickling = begin(upload(kMiB, milliseconds(500)));
  loop.run_for(seconds(2));
  EXPECT_LT(send(upload(kMiB)).took, milliseconds(2000));
  EXPECT_EQ(trickling.status, 408);
  EXPECT_THAT(trickling.error("message"), HasSubstr("other requests wait"));
}

TEST_F(RequestHandlerTest, UploadsThatKeepThePaceAreServedInOrder) {
  std::vector<ClientCall*> calls;
  for (int count = 0; count < 6; ++count) {
    calls.push_back(&begin(upload(3 * kMiB, milliseconds(50))));
    loop.run_for(milliseconds(1));
  }
  for (std::size_t index = 0; index < calls.size(); ++index) {
    EXPECT_EQ(finish(*calls[index]).status, 200);
    EXPECT_EQ(agent_.seen.size(), index + 1);
  }
}

TEST_F(RequestHandlerTest, ASlowUploadIsEnded) {
  const ClientCall& slow = send(upload(2 * kMiB, seconds(5)));
  EXPECT_EQ(slow.status, 408);
  EXPECT_EQ(slow.took, seconds(15));
  EXPECT_EQ(send(upload(kKiB, {}, ScriptedBody::End::kBreak)).status, 400);
  EXPECT_TRUE(agent_.seen.empty());
}

}  // namespace
}  // namespace dynamod::gateway
