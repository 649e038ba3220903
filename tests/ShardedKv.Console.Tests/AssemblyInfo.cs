// One browser and one cluster at a time.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

// Every test here needs a browser and real processes.
[assembly: AssemblyTrait("Category", "Long")]
