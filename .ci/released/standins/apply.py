"""apply.py DIFF FILE applies the tutorial's fix, which is one hunk without a header."""
import pathlib
import sys

hunk = pathlib.Path(sys.argv[1]).read_text().splitlines(keepends=True)
before = "".join(line[1:] for line in hunk if line[0] != "+")
after = "".join(line[1:] for line in hunk if line[0] != "-")
path = pathlib.Path(sys.argv[2])
if path.read_text().count(before) != 1:
    sys.exit("the diff does not apply")
path.write_text(path.read_text().replace(before, after))
