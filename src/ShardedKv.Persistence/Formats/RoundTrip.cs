using Akka.Actor;
using Akka.Serialization;
using Akka.Util;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Values;

namespace ShardedKv.Persistence.Formats;

/// <summary>Checks that one of Akka's serializers reads what it has written.</summary>
/// <remarks>Every object is read back. The default serializer writes the runtime type of each member, and leaves out
/// those with default values, so one object of a class says nothing about the next.</remarks>
internal static class RoundTrip
{
    private const string OptOut = "If the difference does no harm, mark the member with [KvUnchecked].";

    /// <summary>A reference to an actor that has stopped comes back as another one with the same path.</summary>
    public static bool AreSameActors(object sent, object copy) =>
        (sent, copy) is (IActorRef, IActorRef) || (sent is ISurrogated && sent.Equals(copy));

    /// <param name="hasName">Whether its type has a name that waits for the feature level.</param>
    /// <exception cref="NotSupportedException">The payload would not come back.</exception>
    public static void Check(object payload, Serializer serializer, bool hasName, Func<object> read)
    {
        object copy;
        try
        {
            copy = read();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new NotSupportedException(
                $"It could not be read again. {failure.Message} {RemedyFor(payload, serializer, hasName)}", failure);
        }

        var strictness = StrictnessFor(serializer);
        if (ValueComparison.FirstDifference(payload, copy, strictness, AreSameActors) is { } difference)
        {
            throw new NotSupportedException(
                $"It would not read back as it was written, because {difference}. "
                + (payload is ValueType && difference.Sent == payload
                    ? "Wrap it in a record."
                    : $"{RemedyFor(payload, serializer, hasName)} {OptOut}"));
        }
    }

    /// <summary>Hyperion, like the default serializer, is meant to copy any object exactly.</summary>
    private static Strictness StrictnessFor(Serializer serializer) =>
        serializer is NewtonSoftJsonSerializer || serializer.GetType().Name == "HyperionSerializer" ? Strictness.All
        : serializer.GetType().Namespace?.StartsWith("Akka.", StringComparison.Ordinal) == true ? Strictness.Contents
        : Strictness.Losses;

    private static string RemedyFor(object payload, Serializer serializer, bool hasName) =>
        hasName ? $"Its name is used only from feature level {FeatureLevels.EventNames} on: {FeatureLevels.Remedy}."
        : StrictnessFor(serializer) == Strictness.Contents
            ? "Names do not apply inside Akka.NET's own types, so use properties with setters, or bind a serializer."
        : serializer is not NewtonSoftJsonSerializer ? $"Its serializer is {serializer.GetType().Name}."
        : payload.GetType().Namespace == "Akka.Delivery"
            ? "Set akka.actor.provider = cluster, which brings the serializer for Akka.Delivery."
        : "It has Akka.NET's default serializer. Give its type a name with WithEventTypes, or use arrays, lists and "
            + "properties with setters.";
}
