// Advice for browsers' URLs and other tools' spellings, and directories in hf:// URIs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/lora/source_uri.h"

namespace dynamod::lora {
namespace {

using AdviceRow = std::pair<const char*, std::string>;

TEST(SourceUriAdvice, EndsTheErrorOfAnotherSpelling) {
  const AdviceRow rows[] = {
      {"huggingface://org/m", "hf://org/m"},
      {"hf://org/m:v1", "hf://org/m@v1"},
      {"hf:org/m", "hf://org/m"},
      {"HF://org/m", "hf://org/m"},
      {"hf://org/m/", "hf://org/m"},
      {" hf://org/m\n", "hf://org/m"},
      {"hf://models/org/m@v1/a/b", "hf://org/m/a/b@v1"},
      {"hf://huggingface.co/org/m", "hf://org/m"},
      {"hf://org/m/tree/v1/a", "hf://org/m/a@v1"},
      {"hf.co/org/m", "hf://org/m"},
      {"https://huggingface.co/org/m#usage", "hf://org/m"},
      {"org/m", "hf://org/m"},
      {"s3a://b/k", "s3://b/k"},
      {"S3://b/k", "s3://b/k"},
      {"s3:/b/k", "s3://b/k"},
      {"arn:aws:s3:::b/k", "s3://b/k"},
      {"s3://minio:9000/b/k", "s3://b/k"},
      {"minio://b/k", "s3://b/k"},
      {"/models/a", "file:///models/a"},
      {"file:/models/a", "file:///models/a"},
      {"file://models/a", "file:///models/a"},
      {"file://localhost/models/a", "file:///models/a"},
      {"pvc://claim/a", "file:///mnt/claim/a"},
  };
  for (const auto& [text, uri] : rows) {
    const auto parsed = parse_source_uri(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, ::testing::HasSubstr("; write " + uri + " instead"))
        << text;
  }
}

TEST(SourceUriAdvice, DoesNotRefuseAValidUri) {
  const AdviceRow rows[] = {
      {"https://huggingface.co/org/m", "hf://org/m"},
      {"https://user:secret@huggingface.co/org/m.git?token=secret", "hf://org/m"},
      {"https://hf.co/org/m/tree/main/a%20b/c", "hf://org/m/a%20b/c@main"},
      {"https://huggingface.co/org/m/tree/refs%2Fpr%2F1", "hf://org/m@refs/pr/1"},
      {"https://huggingface.co/org/m/tree/refs/pr/1/a", "hf://org/m/a@refs/pr/1"},
      {"https://huggingface.co/org/m/blob/v1/a/README.md", "hf://org/m/a@v1"},
      {"https://huggingface.co/org/m/resolve/main/adapter_model.safetensors?download=true",
       "hf://org/m@main"},
      {"hf://org/m@main/a", "hf://org/m/a@main"},
      {"hf://org/m/a/adapter_config.json", "hf://org/m/a"},
      {"https://b.c.s3.eu-west-1.amazonaws.com/a%20b", "s3://b.c/a b"},
      {"https://s3.amazonaws.com/b/k", "s3://b/k"},
      {"https://eu-west-1.console.aws.amazon.com/s3/buckets/b?region=x&prefix=a+b%2Fc/",
       "s3://b/a b/c/"},
      {"https://s3.console.aws.amazon.com/s3/object/b?prefix=k/adapter_config.json", "s3://b/k"},
      {"s3://b/k/adapter_model.safetensors", "s3://b/k"},
      {"https://h/a/adapter_model.safetensors", "https://h/a"},
  };
  for (const auto& [text, uri] : rows) {
    EXPECT_TRUE(parse_source_uri(text)) << text;
    EXPECT_EQ(source_uri_advice(text), "write " + uri + " instead");
  }
}

TEST(SourceUriAdvice, IsSilentOnWhatWorksAndOnWhatMayHoldASecret) {
  for (const char* text : {"hf://org/m",
                           "hf://org/m@feature/x",
                           "hf://org/m@refs/pr/1",
                           "hf://org/m/a/",
                           "hf://org/m/tree/x@main",
                           "hf://models/m",
                           "s3://b/k/?region=x",
                           "file:///a/",
                           "https://h/a.zip?signature=x",
                           "https://huggingface.co/org/m/resolve/main",
                           "https://huggingface.co/org/m/resolve/main/a.zip",
                           "https://b.s3.amazonaws.com/a.zip?X-Amz-Signature=x",
                           "s3a://key:secret@b/k",
                           "s3://key:12/secret@b/k",
                           "gs://key/secret@b/k",
                           "hf://user:secret@org/m",
                           "huggingface://secret@org/m",
                           "ftp://h/a",
                           "s3:///a/b",
                           "word"}) {
    EXPECT_EQ(source_uri_advice(text), "") << text;
  }
}

TEST(ParseSourceUri, TakesADirectoryOfARepository) {
  const SourceUri uri = parse_source_uri("hf://org/m/runs/v%202/@refs/pr/1").value();
  EXPECT_EQ(hub_repository(uri), "org/m");
  EXPECT_EQ(hub_directory(uri), "runs/v 2");
  EXPECT_EQ(uri.revision, "refs/pr/1");
  for (const char* text : {"hf://org/m/../x", "hf://org/m/%2E%2E/x", "hf://org/m/a//b",
                           "hf://org/m//a", "hf://org/m/a%0A", "hf://org/m/a%", "hf://org/m/a?b",
                           "hf://org/m@../../x", "hf://datasets/org/m"}) {
    EXPECT_FALSE(parse_source_uri(text)) << text;
  }
}

}  // namespace
}  // namespace dynamod::lora
