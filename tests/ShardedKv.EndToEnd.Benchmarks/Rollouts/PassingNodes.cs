using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>A second process, which runs the nodes that come and go, so that their memory is not measured. They share
/// it because compiling the program anew for each would take most of the time.</summary>
internal sealed class PassingNodes(ReplacementCluster cluster) : IDisposable
{
    public const string Command = "passing-nodes";

    private const string Done = "done";

    private readonly Process _process = Process.Start(
        new ProcessStartInfo(Environment.ProcessPath!, [Command, cluster.Folder, $"{cluster.Port}"])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        })!;

    /// <summary>The second process itself. It starts the other founders, and one more node for each line that it reads.
    /// It answers on the standard error, because the nodes log to the standard output.</summary>
    public static async Task RunAsync(ReplacementCluster cluster)
    {
        var running = new Queue<(int Number, ActorSystem System)>();
        var next = ReplacementCluster.Survivor + 1;
        await Task.WhenAll(Enumerable.Range(next, ReplacementCluster.Founders - 1).Select(_ => AddAsync()));
        await Console.Error.WriteLineAsync(Done);
        while (await Task.Run(Console.ReadLine) is not null)
        {
            if (running.Count == ReplacementCluster.Founders)
            {
                var (number, system) = running.Dequeue();
                _ = RemoveAsync(system, cluster.DirectoryOf(number));
            }

            await AddAsync();
            await Console.Error.WriteLineAsync(Done);
        }

        Task AddAsync()
        {
            var system = cluster.CreateSystem(next);
            running.Enqueue((next++, system));
            return ReplacementCluster.ReadyAsync(ShardedKvExtension.Get(system));
        }
    }

    /// <summary>Waits until the nodes that were started last are ready.</summary>
    public async Task ReadyAsync()
    {
        if (await _process.StandardError.ReadLineAsync() is not Done and var failure)
        {
            throw new InvalidOperationException($"The process with the other nodes has failed: {failure}");
        }
    }

    /// <summary>Adds a node. If there is one more than at the founding already, the oldest stops meanwhile, and its
    /// disk is deleted.</summary>
    public async Task StepAsync()
    {
        await _process.StandardInput.WriteLineAsync();
        await ReadyAsync();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static async Task RemoveAsync(ActorSystem system, string directory)
    {
        await system.Terminate();
        Directory.Delete(directory, recursive: true);
    }
}
