//! Captions for the stalls and notices that the world reports, and the details that they add to other captions.

use super::phrases::{format_partitions, name};
use super::{Caption, CaptionContext, CaptionWeight, StateCaption};
use crate::base::reports::{EpisodeSubject, Notice, NoticeKind, Setting, Situation, StallKind};
use crate::base::{HostId, Sort};
use crate::scene::{Role, Scene, Wait, WaitKind};
use crate::stage::Selection;
use crate::text::curl_apostrophes;

/// Returns a wait's sentence, followed by its setting or else by what would end it.
fn detail(text: &str, setting: Option<&Setting>, remedy: Option<&str>) -> String {
    // A caption has room for two sentences.
    let has_room = !text.contains(". ");
    let addition = setting.map(setting_text).or(remedy.map(str::to_owned)).filter(|_| has_room);
    curl_apostrophes(&addition.map_or_else(|| text.into(), |addition| format!("{text} {addition}")))
}

/// Says why something on the stage is waiting, idle, or dead, if it is.
pub fn notice_about(selection: &Selection, scene: &Scene, situation: &Situation) -> Option<String> {
    let subject = match selection {
        Selection::Partition(tp) => EpisodeSubject::Partition(tp.clone()),
        Selection::Group(group) => EpisodeSubject::Group(group.clone()),
        Selection::Broker(_) | Selection::Client(_) => EpisodeSubject::Host(HostId(selection.host(scene)?)),
        _ => return None,
    };
    let stalled = || {
        let wait = situation.stalls.iter().find(|stall| stall.subject == subject)?.waits.last()?;
        Some((&wait.text, &wait.setting, &wait.remedy))
    };
    let (text, setting, remedy) =
        situation.notices_about(&subject).next().map(|it| (&it.text, &it.setting, &it.remedy)).or_else(stalled)?;
    let sentences = [Some(text.clone()), setting.as_ref().map(setting_text), remedy.clone()];
    Some(curl_apostrophes(&Vec::from_iter(sentences.into_iter().flatten()).join(" ")))
}

fn setting_text(setting: &Setting) -> String {
    format!("{} is {}.", name(&setting.name), setting.value_text())
}

fn notice_text(notice: &Notice) -> String {
    detail(&notice.text, notice.setting.as_ref(), notice.remedy.as_deref())
}

/// Says why a member has no partitions, if the world has reported anything about it.
pub(super) fn idle_reason(context: &CaptionContext<'_>, subject: &EpisodeSubject) -> Option<String> {
    context.situation.notices_about(subject).next().map(notice_text)
}

/// Says what a subject is waiting for, if the world has reported that.
pub(super) fn reason(context: &CaptionContext<'_>, subject: &EpisodeSubject) -> Option<String> {
    let stalled = || {
        let wait = context.situation.stalls.iter().find(|stall| stall.subject == *subject)?.waits.last()?;
        Some(detail(&wait.text, wait.setting.as_ref(), wait.remedy.as_deref()))
    };
    let notice = context.situation.notices_about(subject).find(|notice| notice.kind != NoticeKind::Idle);
    notice.map(notice_text).or_else(stalled)
}

/// Returns the caption for the client that has been stalled longest. Producers come first.
pub(super) fn stall_caption(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let stalls = &context.situation.stalls;
    let stall = stalls.iter().min_by_key(|stall| (stall.kind, stall.start))?;
    let wait = stall.waits.last()?;

    let same_wait = stalls
        .iter()
        .filter(|it| it.subject == stall.subject && it.waits.last().is_some_and(|it| it.text == wait.text));
    let mut partitions = Vec::from_iter(same_wait.flat_map(|it| it.partitions.iter().cloned()));
    partitions.order();
    let client =
        if stall.is_brokers_view && stall.kind == StallKind::Writes { "Producers".into() } else { name(&stall.client) };
    let headline = match stall.kind {
        StallKind::Writes => format!("{client} *can’t write* to {}.", format_partitions(&partitions)),
        StallKind::Reads => format!("{client} *can’t read* {}.", format_partitions(&partitions)),
    };

    let about = match &stall.subject {
        EpisodeSubject::Group(group) => Selection::Group(group.clone()),
        _ => Selection::Partition(partitions.first()?.clone()),
    };
    let kind = WaitKind::AwaitingAck { producer: stall.client.as_str().into(), partition: partitions.first()?.clone() };
    let countdown = Wait { kind, since: wait.start, until: wait.deadline, setting: None, overdue: true };
    let caption =
        Caption::new(CaptionWeight::Wait, headline, detail(&wait.text, wait.setting.as_ref(), wait.remedy.as_deref()));
    let wait = (stall.kind == StallKind::Writes).then_some(countdown);
    Some((Caption { wait, ..caption.about(Some(about)) }, stall.subject.clone()))
}

/// Returns the caption for a consumer that is still reading, but may not be for long.
pub(super) fn endangered_consumer(context: &CaptionContext<'_>) -> Option<StateCaption> {
    notice_caption(context, |notice| match notice.kind {
        NoticeKind::Overworked => Some((CaptionWeight::State, "is *too slow*")),
        NoticeKind::Uncoordinated => Some((CaptionWeight::State, "*can’t commit* its offsets")),
        _ => None,
    })
}

/// Returns the caption for something that is dead or idle in an otherwise healthy cluster.
pub(super) fn quiet_problem(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let is_broker = |notice: &Notice| matches!(notice.subject, EpisodeSubject::Host(host) if context.scene.brokers.values().any(|it| it.host == host.0));
    let problem = notice_caption(context, |notice| match notice.kind {
        NoticeKind::Exited => Some((CaptionWeight::State, "has *stopped running*")),
        NoticeKind::Failing => Some((CaptionWeight::State, "*can’t write*")),
        NoticeKind::Unaware => Some((CaptionWeight::State, "has *stale metadata*")),
        _ => None,
    });

    // Most small clusters have a broker that only follows, so that alone isn't worth a caption. A new one is.
    let is_new = |notice: &Notice| {
        let scene = context.scene;
        let started_at = |host: u32| scene.hosts.get(&host).map(|host| host.since);
        let first_start = scene.brokers.values().filter_map(|broker| started_at(broker.host)).min();
        scene.brokers.iter().any(|(id, broker)| {
            notice.subject == EpisodeSubject::Host(HostId(broker.host))
                && started_at(broker.host) > first_start
                && scene.partitions.values().all(|partition| !partition.replicas.contains(id))
        })
    };
    problem.or_else(|| {
        notice_caption(context, |notice| match notice.kind {
            NoticeKind::Idle if !is_broker(notice) => Some((CaptionWeight::Calm, "has *nothing to read*")),
            NoticeKind::Idle if notice.deadline.is_some() => Some((CaptionWeight::Calm, "is *only a follower*")),
            NoticeKind::Idle if is_new(notice) => Some((CaptionWeight::Calm, "is *idle*")),
            _ => None,
        })
    })
}

/// Returns the caption for the first host's notice that `describe` has a weight and a predicate for.
fn notice_caption(
    context: &CaptionContext<'_>,
    describe: impl Fn(&Notice) -> Option<(CaptionWeight, &'static str)>,
) -> Option<StateCaption> {
    context.situation.notices.iter().find_map(|notice| {
        let (EpisodeSubject::Host(HostId(host)), (weight, predicate)) = (&notice.subject, describe(notice)?) else {
            return None;
        };
        let view = context.scene.hosts.get(host)?;
        let (subject, about) = match view.role {
            Role::Broker(id) => (format!("Broker {id}"), Selection::Broker(id)),
            _ => (name(&view.name), Selection::Client(*host)),
        };
        let caption = Caption::new(weight, format!("{subject} {predicate}."), notice_text(notice));
        Some((caption.about(Some(about)), notice.subject.clone()))
    })
}
