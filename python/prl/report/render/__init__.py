"""Writes pages, tables and numbers as Markdown, HTML, CSV, LaTeX and terminal text."""
