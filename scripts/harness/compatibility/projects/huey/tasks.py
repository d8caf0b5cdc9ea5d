"""An application with two Huey queues in the file DATABASE. `write` and `read` print their answers as JSON."""
import json
import os

from huey import SqliteHuey

queue = SqliteHuey("work", filename=os.environ["DATABASE"])
unattended = SqliteHuey("unattended", filename=os.environ["DATABASE"])


@queue.task()
def square(number: int) -> int:
    """Run by the consumer."""
    return number * number


@unattended.task()
def send(address: str) -> str:
    """Stays in its queue, which has no consumer."""
    return address


def write(batch: int) -> None:
    """Enqueues tasks and waits for their results. Reading a result deletes it, unless it is preserved."""
    numbers = range(batch * 20, (batch + 1) * 20)
    square.schedule((batch,), delay=86400 + batch, id=f"tomorrow-{batch}")
    handles = [queue.enqueue(square.s(number, id=f"square-{number:03}")) for number in numbers]
    for priority in (1, 3, 2):
        unattended.enqueue(send.s(f"user{batch}@example.org", id=f"send-{batch}-{priority}", priority=priority))
    print(json.dumps({"results": [handle.get(blocking=True, timeout=60, preserve=number % 2 == 0)
                                  for number, handle in zip(numbers, handles)]}))


def read() -> None:
    """Changes nothing."""
    print(json.dumps({"results": [(key, queue.result(key, preserve=True)) for key in sorted(queue.all_results())],
                      "scheduled": [(task.id, task.args) for task in queue.scheduled()],
                      "pending": [(task.id, task.args) for task in unattended.pending()]}))
