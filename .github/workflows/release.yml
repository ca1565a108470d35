# Publishes the images, the chart and the package of a tag. See CONTRIBUTING.md.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: The tag is the version of the package
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"

  test:
    needs: version
    # On one machine, the whole set can exceed GitHub's limit of six hours for a job.
    strategy:
      matrix:
        shard: [1, 2, 3, 4]
    uses: ./.github/workflows/suites.yml
    with:
      options: --all --fresh --shard ${{ matrix.shard }}/4
      minutes: 150
      label: shard-${{ matrix.shard }}

  images:
    needs: test
    runs-on: ubuntu-24.04
    # Unlike Ubuntu's, Debian's package sources have both architectures.
    container: node:26-bookworm
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: apt-get update && apt-get install --yes skopeo
      - name: Push the images
        shell: bash
        env:
          TOKEN: ${{ github.token }}
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          npm run images -- push "ghcr.io/${GITHUB_REPOSITORY,,}" --tag "${GITHUB_REF_NAME#v}"

  publish:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Build the manifests, the chart and the packages
        run: |
          npm run release -- --registry "ghcr.io/${GITHUB_REPOSITORY,,}" --out .build/release
          npm run package
          tar -czf .build/release.tar.gz -C .build release
          # The file of the package has the same name as that of the chart.
          cp .build/package/*.tgz .build/oaas-npm.tgz
          npm run package -- --framework --out .build/framework
          npm run package -- --client --out .build/client
      - name: Publish the chart and the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm push .build/release/*.tgz "oci://ghcr.io/${GITHUB_REPOSITORY,,}/charts"
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." \
            .build/release/*.{yaml,tgz} .build/release.tar.gz .build/oaas-npm.tgz \
            .build/framework/*.tgz .build/client/*.tgz

  # A job of its own can be repeated alone, and runs no dependency with the right to publish.
  npm:
    needs: publish
    if: vars.NPM_TRUSTED_PUBLISHING == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    strategy:
      fail-fast: false
      matrix:
        file: [oaas-npm.tgz, "oaas-client-*.tgz", "oaas-operator-framework-*.tgz"]
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Publish a package of the release to npm
        env:
          FILE: ${{ matrix.file }}
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --pattern "$FILE" --output npm.tgz
          tar -xzf npm.tgz
          cd package
          # npm requires the package to name the repository that publishes it.
          npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          npm publish
