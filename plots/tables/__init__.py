"""Builds the report's tables from estimates."""
