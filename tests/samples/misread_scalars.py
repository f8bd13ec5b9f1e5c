"""Texts that YAML 1.1 reads as something else, and what it reads: octal numbers, times, dates, other words for true."""

NUMBERS = {
    "010": "8",
    "0777": "511",
    "0x1F": "31",
    "0b11": "3",
    "+5": "5",
    "-0": "0",
    "1_000": "1000",
    "1:30": "90",
    "190:20:30": "685230",
    "12.10": "12.1",
    "0.50": "0.5",
    "1.": "1.0",
    ".5": "0.5",
    "1:30.5": "90.5",
    "1.0e+3": "1000.0",
    "0.12345678901234567890": "0.12345678901234568",
}
FLAGS = {"yes": "true", "On": "true", "True": "true", "NO": "false", "off": "false"}
OTHERS = {
    ".inf": "no finite number",
    "-.Inf": "no finite number",
    ".NaN": "no finite number",
    "1.0e+999": "no finite number",
    "2024-01-02": "a date",
    "2024-01-02T03:04:05Z": "a date",
}
SAME = ("5", "-5", "0", "1.5", "0.00001", "12345678901234567890123", "08", "0o17", "1e3", "1.2.3", "r1", "y", "Null-1")
