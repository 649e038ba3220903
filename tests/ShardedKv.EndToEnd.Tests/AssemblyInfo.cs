// Two clusters side by side: each waits for the other's processes a little, and much more for its own elections, timeouts and disks.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]

// Every test here starts real processes.
[assembly: AssemblyTrait("Category", "Long")]
