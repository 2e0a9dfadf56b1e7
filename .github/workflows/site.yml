# Publishes the manual, the stored reports and the regression history on GitHub Pages.
# In the repository's settings, the source of Pages must be "GitHub Actions".
name: site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      has_pages: ${{ steps.settings.outputs.has_pages }}
    steps:
      - id: settings
        name: Ask whether Pages is enabled, which it is not in a new repository or a fork
        env:
          GH_TOKEN: ${{ github.token }}
        run: echo "has_pages=$(gh api "repos/$GITHUB_REPOSITORY" --jq .has_pages)" >>"$GITHUB_OUTPUT"
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: make docs REPORTS=1
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build*/*.log
          if-no-files-found: ignore

  publish:
    needs: build
    if: needs.build.outputs.has_pages == 'true'
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
