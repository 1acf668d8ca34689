# The image of `make image`, for those who have a container engine: docker build -f Containerfile -t localhost/dynamod .
# Keep the configuration in step with packaging/image; tests/e2e/packages compares them.
# The builder is Debian with GCC 16. Debian's own Python, Node.js and CMake are too old.
ARG BUILDER=gcc:16

FROM ${BUILDER} AS build
COPY --from=python:3.14 /usr/local /usr/local
COPY --from=node:26 /usr/local /usr/local
RUN ldconfig && python3 -m pip install 'cmake~=4.4.0'
WORKDIR /src
COPY tools/bootstrap tools/check-prerequisites tools/check-versions tools/conda-toolchain tools/
RUN tools/bootstrap release image
COPY . .
RUN make image-root

FROM scratch
ARG VERSION=0.6.0
COPY --from=build /src/build/image-root/ /
LABEL org.opencontainers.image.title="dynamod"
LABEL org.opencontainers.image.description="Kubernetes operator and agent for LoRA adapters"
LABEL org.opencontainers.image.licenses="Apache-2.0"
LABEL org.opencontainers.image.version="${VERSION}"
ENV PATH=/usr/bin
USER 65532:65532
ENTRYPOINT ["/usr/bin/dynamod"]
