using System.Diagnostics;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Traces;

/// <summary>The store's spans, in the source <c>ShardedKv</c>: what OpenTelemetry and other listeners follow a request by, from where it came in to the logs of the replicas. Costs next to
/// nothing while nobody listens.</summary>
/// <remarks>Keys and values are in none of them.</remarks>
internal static class Spans
{
    public static bool AreWanted => CallSpans.Source.HasListeners();

    /// <inheritdoc cref="CallSpans.Current"/>
    public static string? Current => CallSpans.Current;

    /// <param name="parent">As W3C's traceparent. Work outside a trace has no span, such as the store's own.</param>
    /// <returns>Null: nobody follows. Whoever begins a span ends it, on any thread.</returns>
    public static Activity? Begin(string name, string? parent, ActivityKind kind = ActivityKind.Internal)
    {
        if (!AreWanted || !ActivityContext.TryParse(parent, null, isRemote: true, out var context))
        {
            return null;
        }

        // A thread that carries requests has no span of its own, and whatever is current there belongs to another one.
        var current = Activity.Current;
        Activity.Current = null;
        var span = CallSpans.Source.StartActivity(name, kind, context);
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
