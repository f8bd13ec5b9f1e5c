"""Inputs: topologies, documents, certificates and packages."""
