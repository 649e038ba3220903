using System.Diagnostics;

namespace ShardedKv.Core.Requests;

/// <summary>Spans for the calls that an application makes, named by OpenTelemetry's conventions for database clients.
/// The requests of a call are its children. Keys, IDs and values are left out, because they can hold personal data.
/// </summary>
/// <remarks>A call has a span only inside a trace, so the store's own work in the background starts none.</remarks>
internal static class CallSpans
{
    public const string SystemName = "shardedkv";

    private static readonly AsyncLocal<bool> IsInBackground = new();

    public static ActivitySource Source { get; } = new("ShardedKv");

    /// <summary>The span that this code runs in, as W3C's traceparent; null if nobody follows it.</summary>
    /// <remarks>Background work inherits the span of the call that has started it, which has ended since.</remarks>
    public static string? Current =>
        Source.HasListeners() && Activity.Current is { Recorded: true, IsStopped: false } span ? span.Id : null;

    /// <summary>Whether this is the store's own work, outside any trace. A client then starts none for its requests.
    /// </summary>
    public static bool IsUntraced => IsInBackground.Value && Activity.Current is null;

    /// <summary>Makes the rest of the calling async method the store's own work. It outlasts the request that may have
    /// started it, and is no part of that trace.</summary>
    public static void EnterBackground() => (Activity.Current, IsInBackground.Value) = (null, true);

    /// <summary>Starts a span, and makes it the current one.</summary>
    /// <param name="target">The collection, journal or projection.</param>
    /// <returns>Null if there is no parent, or if nobody follows it.</returns>
    public static Activity? Begin(string operation, string? target, string? parent) =>
        ActivityContext.TryParse(parent, null, out var context)
            ? Source.StartActivity(
                target is null ? operation : $"{operation} {target}",
                ActivityKind.Client,
                context,
                [new("db.system.name", SystemName), new("db.operation.name", operation), .. TagOf(target)])
            : null;

#pragma warning disable RS0030 // Only the typed methods call it, which are a shell.
    /// <summary>Makes a call inside a span of its own.</summary>
    /// <param name="index">The indexes that it uses.</param>
    /// <inheritdoc cref="Begin" path="/param"/>
    public static async Task<T> AroundAsync<T>(
        string operation, string? target, Func<Task<T>> call, string? index = null)
    {
        using var span = Begin(operation, target, Current)?.SetTag("shardedkv.index", index);
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception failure) when (span.Fails(failure))
        {
            throw;
        }
    }
#pragma warning restore RS0030

    /// <summary>Starts the trace of work that an earlier trace has caused, with a link to that one.</summary>
    /// <returns>Null if the cause was not traced, or if nobody follows this work.</returns>
    public static Activity? BeginAfter(string name, string cause)
    {
        if (!ActivityContext.TryParse(cause, null, isRemote: true, out var context))
        {
            return null;
        }

        Activity.Current = null;
        return Source.StartActivity(name, ActivityKind.Consumer, default(ActivityContext), links: [new(context)]);
    }

    /// <summary>Marks a span as failed. It returns false, so that it can be an exception's filter.</summary>
    public static bool Fails(this Activity? span, Exception failure)
    {
        span?.SetTag("error.type", failure.GetType().FullName).SetStatus(ActivityStatusCode.Error);
        return false;
    }

    private static KeyValuePair<string, object?>[] TagOf(string? target) =>
        target is null ? [] : [new("db.collection.name", target)];
}
