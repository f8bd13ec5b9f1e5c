"""Steady requests, random changes, and small applications that receive them."""
