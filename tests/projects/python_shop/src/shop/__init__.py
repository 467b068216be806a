"""A small shop that locks its orders."""
