# Publishes a release when the tag of the program is pushed. Libraries need only their tags.
name: release
on:
  push:
    tags: ["kaas-broker/cmd/kaas/v*"]
permissions:
  contents: write
  packages: write
jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - run: echo "VERSION=${GITHUB_REF_NAME##*/v}" >>"$GITHUB_ENV"
      - run: scripts/addresses.sh >>"$GITHUB_ENV"
      - run: make tools && scripts/vulnerabilities.sh required
      - run: make release
      - name: Push the tags of the other modules
        run: git tag --points-at HEAD | grep -vxF "$GITHUB_REF_NAME" | xargs -r git push origin
      - name: Push the image and the chart
        run: |
          docker login "${IMAGE_REPOSITORY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          skopeo copy --all "oci-archive:dist/kaas_${VERSION}_image.oci.tar:$VERSION" "docker://$IMAGE_REPOSITORY:$VERSION"
          helm push "dist/kaas-$VERSION.tgz" "$CHART_REPOSITORY"
      - name: Publish the files
        run: |
          awk -v heading="v$VERSION" '/^## / { inside = $2 == heading; next } inside' kaas-broker/cmd/kaas/CHANGELOG.md |
            sed "s#(../../../docs/#($MANUAL_URL/#g" >"$RUNNER_TEMP/notes.md"
          echo "Report bugs at $TRACKER_URL." >>"$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "kaas $VERSION" --notes-file "$RUNNER_TEMP/notes.md"
