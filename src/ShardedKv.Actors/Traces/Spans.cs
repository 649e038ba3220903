using System.Diagnostics;

namespace ShardedKv.Actors.Traces;

/// <summary>The store's spans, in the source <c>ShardedKv</c>: what OpenTelemetry and other listeners follow a request by, from where it came in to the logs of the replicas. Costs next to
/// nothing while nobody listens.</summary>
/// <remarks>Keys and values are in none of them.</remarks>
internal static class Spans
{
    public const string Source = "ShardedKv";

    private static readonly ActivitySource _source = new(Source);

    public static bool AreWanted => _source.HasListeners();

    /// <summary>The span that this code runs in, to go on with elsewhere; null: nobody follows it.</summary>
    public static string? Current => AreWanted && Activity.Current is { Recorded: true } span ? span.Id : null;

    /// <param name="parent">As W3C's traceparent; null: there is none, and the listener decides whether to follow.</param>
    /// <returns>Null: nobody follows. Whoever begins a span ends it, on any thread.</returns>
    public static Activity? Begin(string name, string? parent, ActivityKind kind = ActivityKind.Internal)
    {
        if (!AreWanted)
        {
            return null;
        }

        // A thread that carries requests has no span of its own, and whatever is current there belongs to another one.
        var current = Activity.Current;
        Activity.Current = null;
        var span = ActivityContext.TryParse(parent, null, isRemote: true, out var context)
            ? _source.StartActivity(name, kind, context)
            : _source.StartActivity(name, kind);
        Activity.Current = current;
        return span;
    }

    /// <summary>Its identity for what goes on elsewhere; null: it is not kept, and nothing below it needs to be.</summary>
    public static string? Parent(this Activity? span) => span is { Recorded: true } ? span.Id : null;

    public static void End(this Activity? span)
    {
        // Stopping sets the thread's current span to the parent's.
        var current = Activity.Current;
        span?.Stop();
        Activity.Current = current;
    }
}
