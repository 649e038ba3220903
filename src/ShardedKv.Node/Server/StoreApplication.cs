using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Door;
using ShardedKv.Node.Endpoints;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Server;

/// <summary>What answers each request, from the raw target straight to an endpoint: in a stand-alone node as Kestrel's application, and in others behind <see cref="ShardedKvEndpoints"/>.</summary>
/// <remarks>A stand-alone node has no routing and middleware above it: they would refuse or rewrite some keys. They cost no speed that can be measured.</remarks>
/// <param name="ownsConnections">The node listens itself, and not an application.</param>
internal sealed class StoreApplication(IStoreDoor door, HttpSettings settings, bool ownsConnections = false)
    : IHttpApplication<Exchange>, IDisposable
{
    private readonly RouteHandlers _handlers = new(door, settings);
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
        var hasSpace = true;
        try
        {
            hasSpace = context.Memory.TryBegin(
                fault is null ? KindOf(target.Resource) : AdmissionKind.Plain, target.Timeout ?? settings.Deadline);
            if (Limits.Leaving.IsCancellationRequested || context.Memory.IsOnSpareConnection)
            {
                context.IsLast();
            }

            await (hasSpace
                    ? CheckAsync(context, target, fault)
                    : context.ProblemAsync(BusyProblems.TooManyClients).AsTask())
                .ConfigureAwait(false);
        }
        catch (NoMemoryException)
        {
            hasSpace = false;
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

        if (!hasSpace && context.ContentLength > RefusedBody.SmallBytesMax)
        {
            await context.Memory.DiscardBodyAsync().ConfigureAwait(false);
        }
    }

    /// <param name="fault">Why the target cannot be read; null if it can.</param>
    private Task CheckAsync(Exchange context, RequestTarget target, Problem? fault)
    {
        // The target decides, and not the application's route, because a key with dot segments can match any route.
        if (context.Mount is { IsClosed: true } && (fault is not null || target.Route.Rule != RouteRule.Health))
        {
            return context.ProblemAsync(RequestProblems.Closed).AsTask();
        }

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

        if (context.LockToken.Count > 0 && target.Resource != Resource.Kv
            && !JsonForms.All.ContainsKey(target.Route))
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
            return access.ServeAsync(context, target, _handle ??= _handlers.HandleAsync);
        }

        context.Store = (IKvStore?)settings.KeyRing ?? door;
        return target.Resource == Resource.Repair
            ? AuditAsync(context, target)
            : _handlers.HandleAsync(context, target);
    }

    private async Task AuditAsync(Exchange context, RequestTarget target)
    {
        var handling = _handlers.HandleAsync(context, target);
        await handling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        settings.Audit?.Record(context, target, isAnswered: handling.IsCompletedSuccessfully);
        await handling.ConfigureAwait(false);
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
        Resource.Lock or Resource.BreakLock or Resource.Cut => AdmissionKind.MaybeUrgent,
        _ => AdmissionKind.Json,
    };
}
