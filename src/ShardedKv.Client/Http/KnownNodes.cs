using System.Text.Json;
using ShardedKv.Core.Http;

namespace ShardedKv.Client.Http;

/// <summary>The nodes that can be asked: those that were given, and those that one of them knows. Any thread may call.</summary>
internal sealed class KnownNodes(NodeHttp http, IReadOnlyList<Uri> given)
{
    /// <summary>Beyond the time that a node waits for the others' reports.</summary>
    private static readonly TimeSpan StatusTimeMax = TimeSpan.FromSeconds(4);

    private static NodeRequest Status => NodeRequest.To(ClusterRoutes.Status);

    /// <summary>Many requests that fail at once must not each ask a struggling cluster for its status.</summary>
    private static readonly TimeSpan RefreshIntervalMin = TimeSpan.FromMilliseconds(500);

    private readonly Uri[] _given = [.. given.Select(NodeAddress.RootOf).Distinct()];
    private volatile Uri[] _all = [.. given.Select(NodeAddress.RootOf).Distinct()];
    private volatile Uri _first = NodeAddress.RootOf(given[0]);
    private volatile ClusterMap _map = ClusterMap.Empty;
    private long _refreshedAt;

    public IReadOnlyList<Uri> Given => _given;

    /// <summary>The given addresses, followed by the learned ones.</summary>
    public IReadOnlyList<Uri> All => _all;

    /// <summary>The given address, if there is exactly one.</summary>
    public Uri? Only => _given is [var only] ? only : null;

    public int Count => _all.Length;

    /// <summary>The one to begin with: the last that helped.</summary>
    public Uri First => _first;

    /// <summary>
    /// Who has given https addresses only is never led to plain HTTP, where headers and values could be read.
    /// </summary>
    public bool MayAsk(Uri announced) =>
        announced.Scheme == Uri.UriSchemeHttps || _given.Any(node => node.Scheme == Uri.UriSchemeHttp);

    /// <returns>The node that leads the shard's group; null when it is not known or may not be asked.</returns>
    public Uri? LeaderOf(int shard) => _map.LeaderOf(shard) is { } leader && MayAsk(leader) ? leader : null;

    public void Prefer(Uri node) => _first = node;

    /// <summary>A learned address has not helped: later requests begin with a given one again.</summary>
    public void Avoid(Uri node)
    {
        if (_first == node && !_given.Contains(node))
        {
            _first = _given[0];
        }
    }

    public Uri After(Uri node)
    {
        var all = _all;
        return all[(Array.IndexOf(all, node) + 1) % all.Length];
    }

    /// <summary>As <see cref="LearnAsync"/>, unless another request has just done so.</summary>
    public Task RefreshAsync(TimeSpan left, CancellationToken cancellation)
    {
        var (last, now) = (Volatile.Read(ref _refreshedAt), TimeProvider.System.GetTimestamp());
        var isDue = last == 0 || TimeProvider.System.GetElapsedTime(last, now) >= RefreshIntervalMin;
        return isDue && Interlocked.CompareExchange(ref _refreshedAt, now, last) == last
            ? LearnAsync(left, cancellation)
            : Task.CompletedTask;
    }

    /// <summary>Asks one after the other, until one knows the others. Without any answer, what was known stays.</summary>
    public async Task LearnAsync(TimeSpan left, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        var node = _first;
        for (var asked = 0; asked < _all.Length && left - TimeProvider.System.GetElapsedTime(began) is var rest && rest > TimeSpan.Zero; asked++)
        {
            if (await http.SendAsync(node, Status, rest < StatusTimeMax ? rest : StatusTimeMax, cancellation).ConfigureAwait(false)
                    is NodeAnswer.Answered { IsSuccess: true } answer
                && Take(answer.Body.Span))
            {
                return;
            }

            node = After(node);
        }
    }

    private bool Take(ReadOnlySpan<byte> status)
    {
        try
        {
            _map = ClusterMap.Read(status);
        }
        catch (JsonException)
        {
            return false;
        }

        _all = [.. _given.Concat(_map.Addresses.Where(MayAsk)).Distinct()];
        return true;
    }
}
