# The image of `make image`, for those who have a container engine: docker build -f Containerfile -t localhost/dynamod .
# Keep the configuration in step with packaging/image; tests/e2e/packages compares them.
ARG BUILDER=debian:12

FROM ${BUILDER} AS build
RUN apt-get update -q && apt-get install -q -y --no-install-recommends make
WORKDIR /src
COPY tools/bootstrap tools/
RUN tools/bootstrap release image
COPY . .
RUN make image-root

FROM scratch
ARG VERSION=0.5.0
COPY --from=build /src/build/image-root/ /
LABEL org.opencontainers.image.title="dynamod"
LABEL org.opencontainers.image.description="Kubernetes operator and agent for LoRA adapters"
LABEL org.opencontainers.image.licenses="Apache-2.0"
LABEL org.opencontainers.image.version="${VERSION}"
ENV PATH=/usr/bin
USER 65532:65532
ENTRYPOINT ["/usr/bin/dynamod"]
