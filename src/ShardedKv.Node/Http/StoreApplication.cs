using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using ShardedKv.Core.Http;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http.Endpoints;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Http;

/// <summary>What answers each request, from the raw target straight to an endpoint: in a stand-alone node as Kestrel's application, and in others behind <see cref="ShardedKvEndpoints"/>.</summary>
/// <remarks>A stand-alone node has no routing and middleware above it: they would refuse or rewrite some keys. They cost no speed that can be measured.</remarks>
/// <param name="ownsConnections">The node listens itself, and not an application.</param>
internal sealed class StoreApplication(IStoreDoor door, HttpSettings settings, bool ownsConnections = false)
    : IHttpApplication<Exchange>, IDisposable
{
    private readonly KvEndpoint _kv = new(settings);
    private readonly CallsEndpoint _calls = new(settings);
    private readonly ScanEndpoint _scan = new(settings);
    private readonly InspectionEndpoint _inspection = new(door, settings);
    private readonly JournalEndpoint _journal = new(settings);
    private readonly WatchEndpoint _watch = new(settings);
    private readonly StatusEndpoint _status = new(door);
    private readonly ConfigurationEndpoint _configuration = new(door);
    private readonly ShardEndpoint _shards = new(door, settings);
    private readonly ChangeEndpoint _changes = new(door);
    private readonly OperationsEndpoint _operations = new(new RecordReader(door, settings), door);
    private readonly QueryEndpoint _query = new(door, new RecordReader(door, settings));
    private readonly AuthEndpoint _auth = new(settings.Access as ClusterAccessControl);
    private readonly BrowserGuard _guard = new(settings.BrowserHosts, settings.OwnNames);
    private Func<Exchange, RequestTarget, Task>? _handle;

    public ClientLimits Limits { get; } =
        new(settings.Budget, ownsConnections ? settings.ConnectionsMax : null, hasTls: settings.Tls is not null);

    /// <summary>Each connection ends with its next answer, so that clients find another node before this one is gone.
    /// Watches and waits for a lock end at once, because they could go on for ever.</summary>
    public void Leave() => Limits.Leave();

    /// <inheritdoc />
    public Exchange CreateContext(IFeatureCollection contextFeatures) =>
        contextFeatures is IHostContextContainer<Exchange> connection
            ? connection.HostContext ??= new Exchange(contextFeatures, Limits)
            : new Exchange(contextFeatures, Limits);

    /// <inheritdoc />
    public async Task ProcessRequestAsync(Exchange context)
    {
        var fault = RequestTarget.Parse(context.RawTarget, out var target);
        var hasRoom = true;
        try
        {
            hasRoom = context.Memory.TryBegin(
                fault is null ? KindOf(target.Resource) : AdmissionKind.Plain, target.Timeout ?? settings.Deadline);
            if (Limits.Leaving.IsCancellationRequested || context.Memory.IsOnSpareConnection)
            {
                context.IsLast();
            }

            await (hasRoom ? CheckAsync(context, target, fault) : context.ProblemAsync(BusyProblems.TooManyClients).AsTask())
                .ConfigureAwait(false);
        }
        catch (NoMemoryException)
        {
            hasRoom = false;
            await context.ProblemAsync(BusyProblems.NoMemoryForBody).ConfigureAwait(false);
        }
        catch (BadHttpRequestException bad) when (!context.HasStarted)
        {
            var isStalled = bad.StatusCode == StatusCodes.Status408RequestTimeout;
            await context.ProblemAsync(isStalled ? BusyProblems.BodyStalled : BusyProblems.BodyBroken).ConfigureAwait(false);
        }
        catch (Exception gone) when (gone is ConnectionResetException || gone.GetBaseException() is ConnectionAbortedException
            || (gone is OperationCanceledException or IOException && context.Gone.IsCancellationRequested))
        {
            // The client has left or was disconnected. The server would log each of these as an error of ours.
            context.Abort();
        }
        finally
        {
            context.Memory.End();
        }

        if (!hasRoom && context.ContentLength > RefusedBody.SmallBytesMax)
        {
            await context.Memory.DiscardBodyAsync().ConfigureAwait(false);
        }
    }

    /// <param name="fault">Why the target cannot be read; null if it can.</param>
    private Task CheckAsync(Exchange context, RequestTarget target, Problem? fault)
    {
        if (_guard.Check(context) is { } stranger)
        {
            return context.ProblemAsync(stranger).AsTask();
        }

        if (fault is not null)
        {
            return context.ProblemAsync(fault).AsTask();
        }

        // The paths of keys have several methods, and their endpoints check them.
        if (target.Resource is not (Resource.Kv or Resource.Scan) && context.Method != target.Route.Method)
        {
            var allowed = target.Route.Method == HttpMethods.Get ? "GET, HEAD" : target.Route.Method;
            return context.ProblemAsync(RequestProblems.MethodNotAllowed(context.Method, allowed)).AsTask();
        }

        if (door is ClientDoor && target.Route.NeedsNode)
        {
            return context.ProblemAsync(RequestProblems.NotANode).AsTask();
        }

        if (ContentHeaders.Check(context) is { } content)
        {
            return context.ProblemAsync(content).AsTask();
        }

        if (context.LockToken.Count > 0 && target.Resource != Resource.Kv && JsonForms.Of(target.Resource) is null)
        {
            return context.ProblemAsync(RequestProblems.MisplacedLockToken).AsTask();
        }

        return RequestTrace.IsWanted ? RequestTrace.FollowAsync(context, target, AdmitAsync) : AdmitAsync(context, target);
    }

    private Task AdmitAsync(Exchange context, RequestTarget target)
    {
        context.Reset();
        if (settings.Access is { } access)
        {
            return access.ServeAsync(context, target, _handle ??= HandleAsync);
        }

        context.Store = (IKvStore?)settings.KeyRing ?? door;
        return HandleAsync(context, target);
    }

    private Task HandleAsync(Exchange context, RequestTarget target)
    {
        return target.Resource switch
        {
            Resource.Kv => _kv.HandleAsync(context, target),
            Resource.Calls => _calls.HandleAsync(context),
            Resource.Scan => _scan.HandleAsync(context, target.Query!),
            Resource.Inspection => _inspection.HandleAsync(context, target),
            Resource.Journal => _journal.HandleAsync(context, target),
            Resource.Watch => _watch.HandleAsync(context, target.Query!),
            Resource.Configuration => _configuration.HandleAsync(context),
            Resource.Cut => new CutEndpoint(door, settings).HandleAsync(context),
            Resource.RestorePoint => RestorePointEndpoint.HandleAsync(context, door, target.IsFull),
            Resource.Export or Resource.Restore => _shards.HandleAsync(context, target),
            Resource.Origin => new OriginEndpoint(door).HandleAsync(context),
            Resource.Change => _changes.HandleAsync(context, target.Controller!),
            Resource.Recovery => new RecoveryEndpoint(door).HandleAsync(context, target),
            Resource.Operations => _operations.HandleAsync(context, target.Controller!),
            Resource.Query => _query.HandleAsync(context, target.Controller!),
            Resource.Auth => _auth.HandleAsync(context, target.Route),
            Resource.Addresses => _status.AddressesAsync(context),
            Resource.Console => ConsoleEndpoint.HandleAsync(context, target.File),
            Resource.Status or Resource.Live or Resource.Ready or Resource.Metrics or Resource.OpenApi =>
                _status.HandleAsync(context, target),
            var other => JsonForms.Of(other)?.HandleAsync(context, target, _kv)
                ?? throw new InvalidOperationException($"No endpoint handles the resource {other}."),
        };
    }

    /// <inheritdoc />
    public void DisposeContext(Exchange context, Exception? exception)
    {
    }

    /// <summary>Once no request is under way any more.</summary>
    public void Dispose() => Limits.Dispose();

    private static AdmissionKind KindOf(Resource resource) => resource switch
    {
        Resource.Live or Resource.Ready or Resource.Metrics or Resource.Status => AdmissionKind.Probe,
        Resource.Kv or Resource.Calls => AdmissionKind.Plain,
        _ => AdmissionKind.Json,
    };
}
