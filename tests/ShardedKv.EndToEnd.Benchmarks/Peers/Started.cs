namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Stores that run side by side, and are stopped together.</summary>
internal sealed class Started<T> : List<(string Name, T Store)>, IDisposable
    where T : IDisposable
{
    public async Task AddAsync(string name, Func<Task<T>> start) => Add((name, await start()));

    public async Task AddEachAsync(IEnumerable<Build> builds, Func<Build, Task<T>> start)
    {
        foreach (var build in builds)
        {
            Add((build.Name, await start(build)));
        }
    }

    public async Task ForEachAsync(Func<T, Task> act)
    {
        foreach (var (_, store) in this)
        {
            await act(store);
        }
    }

    public Contender[] As(Func<string, T, Contender> contender) =>
        [.. this.Select(one => contender(one.Name, one.Store))];

    public void Dispose() => ForEach(one => one.Store.Dispose());
}
