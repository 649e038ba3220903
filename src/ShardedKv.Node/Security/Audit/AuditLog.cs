using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Audit;

/// <summary>Records administration, logins and refused requests, as one line of JSON each. Any thread.</summary>
/// <remarks>A line never has a value, a secret or a query, which can contain values. The JSON writer escapes all but
/// printable ASCII.</remarks>
internal sealed class AuditLog : IDisposable
{
    /// <summary>Anyone can cause refusals, so they must not fill the disk. Administration has no such limit.</summary>
    public const int LinesPerSecondMax = 20;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestorePause = TimeSpan.FromMinutes(1);

    private readonly Action<string> _write;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly BoundedCache<string, RecordedAt> _restores = new(1 << 20);

    // Each kind has its own count, so that a flood of one kind hides nothing of the others.
    private readonly Dictionary<string, int> _inThisSecond = new(StringComparer.Ordinal);
    private long _refused;

    /// <param name="write">Takes a line, and must not wait.</param>
    public AuditLog(Action<string> write, TimeProvider time)
    {
        (_write, _time) = (write, time);
        _timer = time.CreateTimer(_ => EndSecond(), null, Second, Second);
    }

    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Records a request that has ended, if it is one for the audit log.</summary>
    /// <param name="isAnswered">False if the request broke off.</param>
    public void Record(Exchange exchange, in RequestTarget target, bool isAnswered)
    {
        if (exchange.Problem is { Status: 401 or 403 or StatusCodes.Status429TooManyRequests } refusal)
        {
            Interlocked.Increment(ref _refused);
            WriteLimited(refusal.Type.Name, exchange, target, isAnswered);
        }
        else if (RouteRules.IsAdministration(target.Route))
        {
            if (!ContinuesRestore(exchange, target))
            {
                _write(Line("administration", exchange, target, isAnswered));
            }
        }
        else if (target.Resource == Resource.Auth && exchange.Method != HttpMethods.Get)
        {
            WriteLimited("session", exchange, target, isAnswered);
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        EndSecond();
    }

    /// <summary>A restore sends thousands of requests, which get one line a minute for each shard.</summary>
    private bool ContinuesRestore(Exchange exchange, in RequestTarget target)
    {
        if (target.Resource != Resource.Restore)
        {
            return false;
        }

        var restore = $"{exchange.Caller.Credential?.User} {exchange.ClientAddress} {target.Shard} {exchange.Status}";
        if (_restores.Find(restore) is { } last && _time.GetElapsedTime(last.Timestamp) < RestorePause)
        {
            return true;
        }

        _restores.Set(restore, new RecordedAt(_time.GetTimestamp()), 2 * restore.Length);
        return false;
    }

    private void WriteLimited(string kind, Exchange exchange, in RequestTarget target, bool isAnswered)
    {
        lock (_inThisSecond)
        {
            if ((_inThisSecond[kind] = _inThisSecond.GetValueOrDefault(kind) + 1) > LinesPerSecondMax)
            {
                return;
            }
        }

        _write(Line(kind, exchange, target, isAnswered));
    }

    private void EndSecond()
    {
        lock (_inThisSecond)
        {
            foreach (var (kind, count) in _inThisSecond.Where(counted => counted.Value > LinesPerSecondMax))
            {
                var line = Begin(kind);
                line["omitted"] = count - LinesPerSecondMax;
                _write(line.ToJsonString());
            }

            _inThisSecond.Clear();
        }
    }

    private JsonObject Begin(string kind) => new() { ["time"] = _time.GetUtcNow().UtcDateTime, ["event"] = kind };

    private string Line(string kind, Exchange exchange, in RequestTarget target, bool isAnswered)
    {
        var credential = exchange.Caller.Credential;
        var line = Begin(kind);
        Add("user", credential?.User);
        Add("claimedUser", credential is null ? exchange.ClaimedUser : null);
        Add("method", credential?.MethodName);
        Add("token", credential?.Method == LoginMethod.Token ? credential.Id : null);
        Add("client", exchange.ClientAddress?.ToString());
        Add("request", $"{QuotedText.Excerpt(exchange.Method)} {target.Route.Path}");
        Add("shard", target.Resource is Resource.Export or Resource.Restore ? target.Shard.Value : null);
        Add("change", exchange.AuditedChange is { } change ? JsonNode.Parse(change) : null);
        Add("status", isAnswered ? exchange.Status : null);

        // Other problems can quote the body.
        Add("reason", exchange.Problem is { Status: 403 } forbidden ? forbidden.Detail : exchange.TokenFault);
        return line.ToJsonString();

        void Add(string name, JsonNode? value)
        {
            if (value is not null)
            {
                line[name] = value;
            }
        }
    }

    private sealed record RecordedAt(long Timestamp);
}
