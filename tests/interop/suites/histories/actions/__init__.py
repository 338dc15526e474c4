"""One function for each `Action`. It performs a step on the cluster, and records the acknowledged effect in the model.

A step creates the topic that it needs. Between two steps, at most one broker is faulty.
"""
