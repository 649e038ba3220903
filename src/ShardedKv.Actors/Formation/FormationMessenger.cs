using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Formation;

/// <summary>Where others may be was looked up. To the actor that has asked.</summary>
/// <param name="Failure">Null: it was answered.</param>
internal sealed record ContactsFound(IReadOnlyList<string> Addresses, string? Failure) : IDeadLetterSuppression;

/// <summary>Looks up where others may be, and carries an actor's messages to them.</summary>
internal sealed class FormationMessenger(
    IActorContext context, FormationOptions options, FirstNode self, ILoggingAdapter log) : IDisposable
{
    private static readonly TimeSpan LookUpMax = TimeSpan.FromSeconds(10);

    private readonly IActorRef _owner = context.Self;
    private readonly CancellationTokenSource _over = new();
    private bool _isLookingUp;

    /// <summary>As the last look-up that was answered had them.</summary>
    public IReadOnlyList<string> Contacts { get; private set; } = [];

    /// <summary>Why looking up fails now; null: it does not.</summary>
    public string? Failure { get; private set; }

    public static string AddressOf(ActorSystem system)
    {
        var address = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return $"{address.Host}:{address.Port}";
    }

    /// <summary>Whether the last look-up has succeeded and has returned this address.</summary>
    public bool Lists(string address) => Failure is null && Contacts.Contains(address);

    /// <summary>The owner gets a <see cref="ContactsFound"/>. While one look-up is under way there is no second.</summary>
    public void LookUp()
    {
        if (!_isLookingUp)
        {
            _isLookingUp = true;
            LookUpAsync().PipeTo(_owner);
        }
    }

    // What was found before stays: a directory that does not answer says nothing of the nodes.
    public void Take(ContactsFound found)
    {
        _isLookingUp = false;
        if (found.Failure is null)
        {
            (Contacts, Failure) = (found.Addresses, null);
        }
        else if (Failure is null)
        {
            Failure = $"node discovery failed: {found.Failure}";
            log.Warning("{0}", Failure);
        }
    }

    public void Send(string address, DiscoveryBootstrapMessage message)
    {
        var protocol = ((ExtendedActorSystem)context.System).Provider.DefaultAddress.Protocol;
        var text = $"{protocol}://{context.System.Name}@{address}/system/{FormationActor.ActorName}";
        if (ActorPath.TryParse(text, out var path))
        {
            context.ActorSelection(path).Tell(FormationWire.Encode(self, message));
        }
        else
        {
            log.Warning("'{0}' is not a valid node address", address);
        }
    }

    /// <returns>Null: it is no such message.</returns>
    public (FirstNode From, DiscoveryBootstrapMessage Message)? Open(string text)
    {
        try
        {
            return FormationWire.Decode(text);
        }
        catch (JsonException unreadable)
        {
            log.Warning(
                "Cannot read a bootstrap message from {0}: {1}", context.Sender.Path.Address, unreadable.Message);
            return null;
        }
    }

    public void Dispose()
    {
        _over.Cancel();
        _over.Dispose();
    }

    private async Task<ContactsFound> LookUpAsync()
    {
        try
        {
            return new ContactsFound(await options.LookUpAsync(_over.Token).WaitAsync(LookUpMax, _over.Token).ConfigureAwait(false), null);
        }
        catch (Exception failure)
        {
            return new ContactsFound([], failure.Message);
        }
    }
}
