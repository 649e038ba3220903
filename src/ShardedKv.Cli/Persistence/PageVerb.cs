using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary>A command that prints what one of the <see cref="JournalRoutes"/> returns, a page at a time.</summary>
internal sealed class PageVerb
{
    public PageVerb(RouteVerb verb) => Report.AddTo((Verb = verb).Command);

    public RouteVerb Verb { get; }

    public ReportVerb Report { get; } = new();

    /// <param name="next">The name of the parameter that leads to the next page, and its value in a page.</param>
    public IAsyncEnumerable<T> PagesAsync<T>(
        ParseResult arguments,
        JsonTypeInfo<T> type,
        (string Name, Func<T, object?> In) next,
        CancellationToken cancellation,
        params (string, string?)[] own)
        where T : class =>
        PagesAsync(arguments, position => Verb.TargetOf(arguments, [(next.Name, position), .. own]), type, next.In,
            cancellation);

    /// <param name="target">Gets the position of the page, which is null for the first.</param>
    public async IAsyncEnumerable<T> PagesAsync<T>(
        ParseResult arguments,
        Func<string?, string> target,
        JsonTypeInfo<T> type,
        Func<T, object?> next,
        [EnumeratorCancellation] CancellationToken cancellation)
        where T : class
    {
        using var cluster = Report.Connect(arguments);
        string? position = null;
        do
        {
            var page = await Report.GetAsync(arguments, cluster, target(position), type, cancellation)
                .ConfigureAwait(false);
            yield return page;
            position = next(page)?.ToString();
        }
        while (position is not null && !Terminal.Output.HasNoReader);
    }
}
