using System.Text.Json;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>The nodes that can be asked: those that were given, and those that one of them knows. Any thread may call.</summary>
/// <param name="asksForStatus">
/// True begins with the status, which nodes of every version serve, but which needs the permission to monitor. False
/// begins with the list of addresses, which every user may read.
/// </param>
internal sealed class KnownNodes(NodeHttp http, IReadOnlyList<Uri> given, bool asksForStatus = true)
{
    /// <summary>Beyond the time that a node waits for the others' reports.</summary>
    private static readonly TimeSpan StatusTimeMax = TimeSpan.FromSeconds(4);

    /// <summary>Many requests that fail at once must not each ask a struggling cluster for its status.</summary>
    private static readonly TimeSpan RefreshIntervalMin = TimeSpan.FromMilliseconds(500);

    private readonly Lock _following = new();
    private readonly Uri[] _given = [.. given.Select(NodeAddress.RootOf).Distinct()];
    private volatile Uri[] _all = [.. given.Select(NodeAddress.RootOf).Distinct()];
    private volatile Uri _first = NodeAddress.RootOf(given[0]);
    private volatile ClusterMap _map = ClusterMap.Empty;
    private volatile bool _asksForStatus = asksForStatus;
    private long _refreshedAt;

    /// <summary>The given addresses that <see cref="Update"/> has ever seen in the cluster's list.</summary>
    private volatile Uri[] _givenNodes = [];

    /// <summary>Those of them that are no longer in the list.</summary>
    private volatile Uri[] _departed = [];

    public IReadOnlyList<Uri> Given => _given;

    /// <summary>The given addresses, followed by the learned ones, and last the given nodes that have left.</summary>
    public IReadOnlyList<Uri> All => _all;

    /// <summary>The read-only nodes that <see cref="LearnAsync"/> has found. They are in <see cref="All"/> only if they
    /// were given.</summary>
    public IReadOnlyList<Uri> ReadOnly { get; private set; } = [];

    /// <summary>The given address, if there is exactly one.</summary>
    public Uri? Only => _given is [var only] ? only : null;

    /// <summary>A given address has turned out to be a node's own, so it is no load balancer.</summary>
    public bool IsFollowing => _givenNodes.Length > 0;

    public int Count => _all.Length;

    /// <summary>The one to begin with: the last that helped.</summary>
    public Uri First => _first;

    /// <summary>
    /// Who has given https addresses only is never led to plain HTTP, where headers and values could be read.
    /// </summary>
    public bool MayAsk(Uri announced) =>
        announced.Scheme == Uri.UriSchemeHttps || _given.Any(node => node.Scheme == Uri.UriSchemeHttp);

    /// <summary>Those of the announced addresses that are valid and <see cref="MayAsk">may be asked</see>.</summary>
    public Uri[] Askable(IEnumerable<string?> announced) =>
    [
        .. announced
            .Select(text => NodeAddress.TryParse(text ?? "", out var address) ? NodeAddress.RootOf(address) : null)
            .OfType<Uri>().Where(MayAsk).Distinct(),
    ];

    /// <returns>The node that leads the shard's group; null when it is not known or may not be asked.</returns>
    public Uri? LeaderOf(int shard) => _map.LeaderOf(shard) is { } leader && MayAsk(leader) ? leader : null;

    public void Prefer(Uri node) => _first = node;

    public bool ComesFirst(Uri node) => _given.Contains(node) && !_departed.Contains(node);

    /// <summary>An address has not helped. Later requests begin with the next node, or with a given address again if
    /// that may be a load balancer.</summary>
    public void Avoid(Uri node)
    {
        if (_first != node)
        {
            return;
        }

        if (IsFollowing)
        {
            _first = After(node) is var next && !_departed.Contains(next) ? next : _all[0];
        }
        else if (!_given.Contains(node))
        {
            _first = _given[0];
        }
    }

    /// <summary>Takes the cluster's list before any node has failed, unless that could bypass a load balancer. An
    /// address that the cluster has never announced counts as one.</summary>
    /// <returns><see cref="IsFollowing"/>.</returns>
    public bool Update(NodeAddressesDocument list)
    {
        var announced = Askable(list.Addresses);
        lock (_following)
        {
            _givenNodes = [.. _givenNodes.Union(_given.Intersect(announced))];
            if (IsFollowing && announced.Length > 0)
            {
                Replace(announced);
            }
        }

        return IsFollowing;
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
            var within = rest < StatusTimeMax ? rest : StatusTimeMax;
            if (await LearnFromAsync(node, within, cancellation).ConfigureAwait(false))
            {
                return;
            }

            node = After(node);
        }
    }

    /// <returns>False if the next node should be asked.</returns>
    private async Task<bool> LearnFromAsync(Uri node, TimeSpan within, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        var isStatus = _asksForStatus;
        var answer = await AskAsync().ConfigureAwait(false);
        var isUnknown = answer is NodeAnswer.Answered { Status: 404 } or { IsUnknownPath: true }
            or { Foreign.Status: 404 };
        if (isStatus ? answer is NodeAnswer.Answered { Status: 403 } : isUnknown)
        {
            // The choice is remembered, because each refusal is an entry in the node's audit log.
            _asksForStatus = isStatus = !isStatus;
            answer = await AskAsync().ConfigureAwait(false);
        }

        if (answer is not NodeAnswer.Answered { IsSuccess: true, Body: var body })
        {
            return answer.IsAccessDenied;
        }

        return isStatus ? Take(body.Span) : Take(answer.Read(ContractJson.Types.NodeAddressesDocument));

        Task<NodeAnswer> AskAsync() => http.SendAsync(
            node,
            NodeRequest.To(isStatus ? ClusterRoutes.Status : ClusterRoutes.Addresses),
            within - TimeProvider.System.GetElapsedTime(began),
            cancellation);
    }

    private bool Take(NodeAddressesDocument? list)
    {
        if (list is null)
        {
            return false;
        }

        Replace(Askable(list.Addresses));
        ReadOnly = Askable((list.Nodes ?? []).Where(node => node is { IsReadOnly: true }).Select(node => node.Address));
        return true;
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

        Replace([.. _map.Addresses.Where(MayAsk)]);
        ReadOnly = Askable(
            _map.Nodes.Where(node => node.IsReadOnly && !node.IsDrained).Select(node => node.HttpAddress));
        return true;
    }

    private void Replace(Uri[] announced)
    {
        // A host that is gone may drop packets, so that each attempt there takes seconds.
        var departed = _departed = [.. _givenNodes.Except(announced)];
        _all = [.. _given.Except(departed).Union(announced).Union(departed)];
    }
}
