#include "kinds/model/proposal.h"

#include <string>
#include <utility>

#include <gmock/gmock.h>

#include "base/text/hash.h"

namespace dynamod::kinds {
namespace {

DynamoModel annotated_model(std::string_view annotation, std::string value) {
  DynamoModel model;
  model.spec.source = ModelSource{"s3://b/x"};
  model.status.accepted = {
      .source_hash = sha256_hex("s3://b/x"), .revision = "r1", .digest = "sha256:1"};
  model.metadata.annotations[std::string(annotation)] = std::move(value);
  return model;
}

TEST(Proposal, IsReadAsItWasWritten) {
  using enum Proposal::Kind;
  const std::string digest = "sha256:" + std::string(64, 'a');
  for (const Proposal& proposal : {Proposal{kAllFiles}, Proposal{kFiles}, Proposal{kFiles, digest},
                                   Proposal{kCanaryFiles}, Proposal{kVersion, digest}}) {
    const std::string value = encode_proposal(proposal, "2026-01-01T00:00:00Z");
    EXPECT_EQ(proposal_of(annotated_model(kReconcileAnnotation, value)), proposal) << value;
  }
}

TEST(Proposal, AMistypedDigestDoesNotReleaseThePresentFiles) {
  for (const char* value : {"version=sha256:abc 1", "version= 1", "files=abc 1"}) {
    EXPECT_EQ(proposal_of(annotated_model(kReconcileAnnotation, value)),
              Proposal{Proposal::Kind::kVersion});
  }
  EXPECT_EQ(proposal_of(annotated_model(kReconcileAnnotation, "run=7")), Proposal());
}

TEST(Proposal, ALongRequestIsHandledOnceTheStatusHasItsBeginning) {
  DynamoModel model = annotated_model(kRetryAnnotation, std::string(1000, 'x'));
  EXPECT_TRUE(has_pending_request(model));
  model.status.last_handled_retry = std::string(kHandledRequestBytesMax, 'x');
  EXPECT_FALSE(has_pending_request(model));
}

TEST(LastSeen, IsTheRecordedFilesOrElseTheWantedOnes) {
  const std::string source = sha256_hex("s3://b/x");
  const SeenFiles accepted{source, "r1", "sha256:1"};
  const SeenFiles newer{source, "r2", "sha256:2"};
  EXPECT_EQ(last_seen(annotated_model(kSeenAnnotation, encode_seen({newer}))), newer);
  EXPECT_EQ(last_seen(annotated_model(kSeenAnnotation, encode_seen({{"other", "r2"}}))), accepted);
  EXPECT_EQ(last_seen(annotated_model(kSeenAnnotation, "[1,{}")), accepted);
  const DynamoModel updating = annotated_model(
      kAppliedAnnotation, R"({"revision":"r2","digest":"sha256:2","source":")" + source + "\"}");
  EXPECT_EQ(last_seen(updating), newer);
  EXPECT_TRUE(is_update_pending(updating));
}

}  // namespace
}  // namespace dynamod::kinds
