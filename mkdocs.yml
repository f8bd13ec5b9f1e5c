# The site of `make docs`. The menu comes from docs/index.md.
site_name: Utopia
site_dir: build/site
strict: true
use_directory_urls: false
hooks: [packaging/manual/pages.py, packaging/manual/changelog.py]
exclude_docs: |
  *.py
  __pycache__/
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  font: false  # the theme would load fonts from Google
  features: [content.code.copy, navigation.footer, navigation.sections, search.highlight, toc.integrate]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra: {generator: false}
extra_css: [site.css]
plugins:
  - search: {separator: '[\s\-,:/.]+'}  # so that `patience` finds `update.patience`
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
