using System.Diagnostics;
using ShardedKv.MultiNode.Lines;

namespace ShardedKv.MultiNode.Nodes;

/// <summary>What a node's process knows of itself.</summary>
internal static class ThisNode
{
    private static int? _index;

    /// <summary>In the order of the spec's roles, from 0.</summary>
    public static int Index => _index ?? throw new InvalidOperationException("This process is no node of a multi-node spec; [MultiNodeFact] starts them");

    /// <summary>To the runner.</summary>
    public static Line Line { get; } = new(Console.Out, AnswerAsync);

    /// <summary>Disturbs this node's network.</summary>
    public static Func<Message.Throttle, Task> Obey { get; set; } = _ => throw new MultiNodeException("The node's actor system is not up");

    /// <summary>Terminates this node's actor system.</summary>
    public static Action Terminate { get; set; } =
        () => throw new MultiNodeException("The node's actor system is not up");

    public static void Start(int index)
    {
        _index = index;

        // A thread of its own: however busy the spec keeps the pool, the runner's end is seen.
        new Thread(Listen) { IsBackground = true, Name = "runner" }.Start();
    }

    private static void Listen()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (input.ReadLine() is { } line)
        {
            Line.Take(line);
        }

        // The runner is gone. Not Exit: it runs handlers, and one of them may wait for ever.
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }

    private static async Task<string> AnswerAsync(Message order)
    {
        switch (order)
        {
            case Message.Throttle throttle:
                await Obey(throttle).ConfigureAwait(false);
                break;
            case Message.Shutdown:
                Terminate();
                break;
            case Message.Exit exit:
                Environment.Exit(exit.Value);
                break;
            default:
                throw new MultiNodeException($"A node takes no order {order}");
        }

        return "";
    }
}
