# Publishes the tag vVERSION to this repository's own registry, releases and pages. The jobs that build can only read, and those
# that publish run none of the repository's code.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

concurrency:
  group: release-${{ github.ref }}

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    outputs:
      version: ${{ steps.names.outputs.version }}
      repository: ${{ steps.names.outputs.repository }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check the tag against the version and the changelog
        run: tools/release-notes "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" >notes.md
      - name: Name the image
        id: names
        # Registries accept only lower case.
        run: |
          echo "version=${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
          echo "repository=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v7
        with:
          name: notes
          path: notes.md
          retention-days: 7

  dist:
    needs: version
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: make dist ARM64=1 IMAGE=${{ needs.version.outputs.repository }}:${{ needs.version.outputs.version }}
      artifact: dist
      path: dist

  site:
    needs: version
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: make docs
      artifact: site
      path: build/site

  checks:
    needs: version
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: SANITIZE=1 RELEASE_PRESET=release SHORT= .ci/run && make test-browser test-cluster
      privileged: true

  registry:
    needs: [version, dist, site, checks] # Nothing is published unless everything was built and tested.
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      packages: write
    env:
      REPOSITORY: ${{ needs.version.outputs.repository }}
      VERSION: ${{ needs.version.outputs.version }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - name: Log in
        env:
          TOKEN: ${{ github.token }}
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Push the image
        run: skopeo copy --all oci-archive:dist/dynamod-image.tar "docker://$REPOSITORY:$VERSION"
      - name: Push the chart
        run: helm push "dist/dynamod-$VERSION.tgz" "oci://$REPOSITORY/charts"

  release:
    needs: registry # The chart and the manifests name the image.
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: actions/download-artifact@v8
        with:
          name: notes
      - name: Publish the packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "dynamod ${GITHUB_REF_NAME#v}" --notes-file notes.md

  pages:
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write # Proves to Pages which workflow deploys.
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: site
          path: site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: site
      - id: deploy
        uses: actions/deploy-pages@v4
