using System.Diagnostics;
using System.Text;
using ShardedKv.Cli.Hosting;

namespace ShardedKv.Cli.Up;

/// <summary>
/// One run of a node's process. Its standard input is a pipe whose other end only this process holds: when this process
/// ends, in whatever way, the pipe closes and the node stops. Not PR_SET_PDEATHSIG, which follows the thread that forked,
/// and a pool's threads come and go.
/// </summary>
internal sealed class NodeProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task _output;

    private NodeProcess(Process process, NodeLog log)
    {
        _process = process;
        _output = Task.WhenAll(
            CopyAsync(process.StandardOutput, log, error: false), CopyAsync(process.StandardError, log, error: true));
    }

    public int Id => _process.Id;

    public static NodeProcess Start(NodePlan plan, IReadOnlyList<string> overrides, NodeLog log)
    {
        var start = OwnProgram.With(
        [
            "node", "--config", plan.File, Cli.Hosting.NodeVerb.SupervisedOption,
            .. overrides.SelectMany(text => new[] { "--set", text }),
        ]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.StandardOutputEncoding = start.StandardErrorEncoding = Encoding.UTF8;
        var process = new Process { StartInfo = start };

        // Several nodes on one machine, and somebody who has just started them: without it they are fast after seconds, with it a tenth or two faster after minutes
        // (tests/benchmarks/first-minute.sh).
        process.StartInfo.Environment.TryAdd("DOTNET_TieredPGO", "0");
        process.Start();
        return new NodeProcess(process, log);
    }

    /// <returns>The exit code; 128 plus the signal's number when a signal ended it.</returns>
    public async Task<int> EndedAsync()
    {
        await Task.WhenAll(_process.WaitForExitAsync(), _output).ConfigureAwait(false);
        return _process.ExitCode;
    }

    /// <summary>Asks for an orderly stop; may be called when the process has ended.</summary>
    public void AskToStop() => _process.StandardInput.Close();

    /// <summary>Asks the node to reload. A signal would kill a process that has not set up its handlers yet, whereas
    /// a byte waits in the pipe. May be called when the process has ended, but not after <see cref="AskToStop"/>.
    /// </summary>
    public void AskToReload()
    {
        try
        {
            _process.StandardInput.BaseStream.WriteByte((byte)'\n');
        }
        catch (IOException)
        {
            // It has ended, and reads all files at its next start.
        }
    }

    /// <summary>For a node that did not stop in time; may be called when the process has ended.</summary>
    public void Kill() => _process.Kill();

    /// <inheritdoc />
    public void Dispose() => _process.Dispose();

    /// <summary>On Windows, even an asynchronous read of this pipe blocks a thread, and the pool has too few.</summary>
    private static Task CopyAsync(StreamReader pipe, NodeLog log, bool error) => Task.Factory.StartNew(
        () =>
        {
            using (pipe)
            {
                while (pipe.ReadLine() is { } line)
                {
                    log.Write(line, error);
                }
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
