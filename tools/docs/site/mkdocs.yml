# `make docs` builds this into .cache/site. A page loads nothing from another host.
site_name: kaas
docs_dir: ../../../docs
site_dir: ../../../.cache/site
site_url: !ENV [SITE_URL, null]
strict: true
validation:
  omitted_files: ignore # make check-docs knows which pages have moved
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
hooks: [hooks.py]
extra_css: [assets/book.css]
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light mode}
plugins:
  - search:
      separator: '[\s\-,:;=()"/]+|\.(?!\d)'
  - literate-nav:
      nav_file: SUMMARY.md
markdown_extensions:
  - sane_lists
  - tables
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format
  - toc:
      permalink: true
      # GitHub's anchors.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
