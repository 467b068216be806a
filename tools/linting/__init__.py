"""The implementation of tools/lint. Paths are relative to the repository root."""
