"""The layout of calls, also with cycles."""

import random

from services.console.pages.call_picture import draw


def test_boxes_lie_apart_and_each_arrow_leads_from_its_caller_to_its_target():
    chance = random.Random(45)
    names = [f"team/{'a' * length}" for length in range(1, 9)]
    for size in range(30):
        calls = dict.fromkeys((tuple(chance.sample(names, 2)) for _ in range(size)), "allowed")
        picture = draw(calls)
        boxes = {box.name: box for box in picture.boxes}
        assert len({(box.x, box.y) for box in boxes.values()}) == len({name for call in calls for name in call})
        assert all(box.x + box.width < picture.width and box.y < picture.height for box in boxes.values())
        for call, (path, _) in zip(calls, picture.arrows, strict=True):
            points = path[1:].split()
            for name, point in zip(call, (points[0], points[-1]), strict=True):
                box, (x, y) = boxes[name], map(int, point.split(","))
                assert x in (box.x, box.x + box.width)
                assert abs(y - box.y) < 15
