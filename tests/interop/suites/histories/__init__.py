"""Generated histories of a developer's cluster: random steps on `kr dev`, compared with a model."""
